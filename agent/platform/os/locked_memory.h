// Keeps memory that holds encryption keys out of swap.
#pragma once

#include <span>

namespace muster::os {

// Locks the pages that contain `memory` until the process exits. Returns false if the limit on
// locked memory (ulimit -l, LimitMEMLOCK=) is reached or a container forbids locking.
bool lock_memory(std::span<const char> memory);

}  // namespace muster::os
