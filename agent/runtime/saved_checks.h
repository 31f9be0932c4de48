// Decides at startup which state of the previous run's health checks still applies.
#pragma once

#include "agent/core/node/node.h"
#include "agent/platform/os/clock.h"
#include "agent/storage/journal/journal.h"

namespace muster {

// Sets `checks` and `service_counter` of `node.snapshot` to the state to continue from. That state
// is empty after a reboot or a rename, and in a new container unless the restart was planned. After
// an upgrade from a version that saved no checks, it comes from the journal. `checks` always gets a
// value, with the kernel's `boot_id`.
//
// Blocks on the disk. REQUIRES: `has_rebooted` is set, the journal is open, and this run has
// recorded nothing.
void load_saved_checks(NodeConfig& node, const Bytes& boot_id, const journal::Journal& journal,
                       os::Clock& clock);

}  // namespace muster
