// Counts the program's allocations. allocations.cpp replaces operator new, so only tests that need
// it link it. All threads share the counter, so do not use it in multithreaded tests.
#pragma once

#include <cstddef>

namespace muster::test {

// Returns the number of calls to operator new since the program started.
std::size_t allocations();

}  // namespace muster::test
