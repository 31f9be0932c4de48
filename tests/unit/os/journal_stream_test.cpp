#include "agent/platform/os/journal_stream.h"

#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <string>

using muster::os::is_journal_stream;

TEST_CASE("journald: is detected by the device and inode in JOURNAL_STREAM") {
    std::array<int, 2> ends{};
    REQUIRE(pipe(ends.data()) == 0);
    struct stat is{};
    REQUIRE(fstat(ends[1], &is) == 0);
    const std::string name = std::to_string(is.st_dev) + ":" + std::to_string(is.st_ino);
    CHECK(is_journal_stream(ends[1], name.c_str()));
    CHECK_FALSE(is_journal_stream(ends[1], (name + "1").c_str()));
    CHECK_FALSE(is_journal_stream(ends[1], ""));
    CHECK_FALSE(is_journal_stream(ends[1], nullptr));
    close(ends[0]);
    close(ends[1]);
    CHECK_FALSE(is_journal_stream(ends[1], name.c_str()));
}
