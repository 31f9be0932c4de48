// The kernel's notifications that an address or an interface of this host changed (rtnetlink(7)).
// Only their arrival matters. The receiver reads the current addresses afterwards.
#pragma once

#include "agent/platform/os/descriptor.h"

namespace muster::net {

// Returns a non-blocking socket that becomes readable when an address or the state of an interface
// changes. Returns an empty descriptor if the kernel or a sandbox does not offer one.
os::Descriptor open_address_notifications();

// Reads and discards the waiting notifications.
void discard_address_notifications(const os::Descriptor& notifications);

}  // namespace muster::net
