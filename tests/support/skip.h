// Skips a test case that cannot run here. Catch2 2 has no such feature.
#pragma once

#include <catch2/catch.hpp>
#include <cstdio>

namespace muster::test {

// Reports the current case as skipped. Use it as `return skip("needs root");`. ctest.sh reads the
// line, and counts the case as skipped instead of passed.
inline void skip(const char* reason) {
    std::printf("\nskipped %s: %s\n", Catch::getResultCapture().getCurrentTestName().c_str(),
                reason);
    SUCCEED(reason);  // a case without an assertion would fail
}

}  // namespace muster::test
