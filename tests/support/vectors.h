// Locates the golden vectors (tests/vectors/README.md).
#pragma once

#include <string>

namespace muster::test {

// Returns the path of a vector file such as "ring.json". It is defined next to the tests' main(),
// so that no other source depends on the checkout's path.
std::string vectors_file(const char* name);

}  // namespace muster::test
