// Assertions that stay enabled in release builds. A broken internal invariant aborts the process
// before it can send wrong state to other members. Never use them to validate external input.
#pragma once

namespace muster {

[[noreturn]] void assertion_failed(const char* condition, const char* file, int line);

}  // namespace muster

#define MUSTER_ASSERT(condition)        \
    ((condition) ? static_cast<void>(0) \
                 : ::muster::assertion_failed(#condition, __FILE__, __LINE__))
