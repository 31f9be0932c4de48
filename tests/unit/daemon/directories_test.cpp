#include "agent/platform/os/directories.h"

#include <sys/stat.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include "tests/support/temp_dir.h"

using namespace muster;

namespace {

unsigned mode(const std::string& path) {
    struct stat found{};
    REQUIRE(stat(path.c_str(), &found) == 0);
    return found.st_mode & 0777U;
}

}  // namespace

TEST_CASE("make_directory: creates missing parents and accepts an existing directory") {
    TempDir scratch;
    const std::string path = scratch.path + "/a/b/c";
    CHECK(os::make_directory(path, 0700, "hint"));
    CHECK(std::filesystem::is_directory(path));
    CHECK(mode(path) == 0700);
    CHECK(os::make_directory(path, 0755, "hint"));
    CHECK(mode(path) == 0700);
    CHECK(os::make_directory("", 0755, "hint"));
}

TEST_CASE("make_directory: fails with a hint if the path is a file") {
    TempDir scratch;
    const std::string path = scratch.path + "/file";
    std::ofstream(path) << "x";
    const Result<void> result = os::make_directory(path, 0700, "see --data-dir");
    REQUIRE(!result);
    CHECK(result.error().text ==
          "cannot create directory " + path + ": File exists (see --data-dir)");
    CHECK_FALSE(os::make_directory(path + "/below", 0700, "see --data-dir"));
}

TEST_CASE("parent_of: returns the parent directory") {
    CHECK(os::parent_of("/run/muster/muster.sock") == "/run/muster");
    CHECK(os::parent_of("/muster.sock") == "/");
    CHECK(os::parent_of("muster.sock").empty());
}
