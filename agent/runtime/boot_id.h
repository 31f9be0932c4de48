// Tells a restart of the agent from a boot of its host or container.
#pragma once

#include "agent/core/node/snapshot.h"
#include "swim/base/bytes.h"

namespace muster {

// A container has its host's kernel, but gets a new network namespace at each start. The parts are
// stored apart, because older versions compare the first one with the kernel's ID.
struct BootId {
    Bytes kernel;   // empty if it cannot be read
    Bytes network;  // empty before Linux 5.14
};

BootId read_boot_id();
// Returns true unless the run that saved `snapshot` was in the same boot. An unreadable ID counts
// as a boot. A part that an older version did not save is not compared.
bool has_rebooted(const Snapshot& snapshot, const BootId& current);

}  // namespace muster
