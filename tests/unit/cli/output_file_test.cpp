// The file of `muster services --write`.
#include "cli/commands/services/output_file.h"

#include <sys/stat.h>

#include <catch2/catch.hpp>
#include <cstdlib>
#include <filesystem>
#include "tests/support/temp_dir.h"

using namespace muster;
using namespace muster::cli;

TEST_CASE("output file: only a regular file that differs is replaced, and it keeps its mode") {
    namespace fs = std::filesystem;
    const TempDir directory;
    const std::string path = directory / "web.conf";
    CHECK(*update_output_file(path, "one two"));
    CHECK_FALSE(*update_output_file(path, "one two"));
    fs::permissions(path, fs::perms::owner_read | fs::perms::owner_write);
    CHECK(*update_output_file(path, "one"));  // a prefix of the old content
    CHECK(file_has_content(path, "one"));
    CHECK(fs::status(path).permissions() == (fs::perms::owner_read | fs::perms::owner_write));

    const std::string fifo = directory / "fifo";
    REQUIRE(::mkfifo(fifo.c_str(), 0600) == 0);
    CHECK_FALSE(update_output_file(fifo, "one"));
    CHECK(fs::is_fifo(fifo));
    CHECK_FALSE(check_output_file(directory / "missing/web.conf"));
}
