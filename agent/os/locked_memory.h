// Memory that is not written to swap, for what a key is in.
#pragma once

#include <span>

namespace muster {

// Locks the pages that `memory` lies in, for as long as the process lives. False: the limit of
// locked memory (ulimit -l, LimitMEMLOCK=) is reached, or a container forbids it.
bool lock_memory(std::span<const char> memory);

}  // namespace muster
