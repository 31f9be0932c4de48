// Catch2's main, for every test program. A program that finds no case to run fails, and so does a
// case without an assertion.
#if __has_include(<catch2/catch_session.hpp>)
#include <catch2/catch_session.hpp>
// Version 3 always fails if no case runs.
constexpr int fatal_warnings = Catch::WarnAbout::NoAssertions;
#else
#define CATCH_CONFIG_RUNNER
#include <catch2/catch.hpp>
// The command line accepts only one of the two.
constexpr int fatal_warnings = Catch::WarnAbout::NoAssertions | Catch::WarnAbout::NoTests;
#endif

#include <cstdio>

#include "tests/support/vectors.h"

std::string muster::test::vectors_file(const char* name) {
    return std::string(MUSTER_TEST_VECTORS "/") + name;
}

int main(int argc, char** argv) {
    // Under ThreadSanitizer, _exit() flushes stdout, so a forked child would repeat buffered lines.
    static_cast<void>(std::setvbuf(stdout, nullptr, _IOLBF, 0));
    Catch::Session session;
    if (const int error = session.applyCommandLine(argc, argv); error != 0)
        return error;
    auto& warnings = session.configData().warnings;
    warnings = static_cast<Catch::WarnAbout::What>(warnings | fatal_warnings);
    return session.run();
}
