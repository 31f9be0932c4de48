#include "agent/platform/os/locked_memory.h"

#include <sys/mman.h>

namespace muster::os {

bool lock_memory(std::span<const char> memory) {
    // The kernel rounds to whole pages. Locking a page twice is harmless.
    return memory.empty() || mlock(memory.data(), memory.size()) == 0;
}

}  // namespace muster::os
