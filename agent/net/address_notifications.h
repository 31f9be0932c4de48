// The kernel's notifications that an address was added to or removed from this host (rtnetlink(7)).
// Only their arrival matters. The receiver reads the current addresses afterwards.
#pragma once

#include "agent/os/descriptor.h"

namespace muster::net {

// Returns a non-blocking socket that becomes readable when an address changes or, `with_links`, the
// state of an interface. Returns an empty descriptor if the kernel or a sandbox does not offer one.
os::Descriptor open_address_notifications(bool with_links);

// Reads and discards the waiting notifications.
void discard_address_notifications(const os::Descriptor& notifications);

}  // namespace muster::net
