#include "agent/platform/os/trusted_path.h"

#include <sys/stat.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>

#include "tests/support/skip.h"
#include "tests/support/temp_dir.h"

using namespace muster;
namespace fs = std::filesystem;

namespace {

// Returns the error for a user who owns the test's files, or "trusted".
std::string trust_in(const std::string& path) {
    const Result<void> result = os::check_trusted_path(path, ::geteuid());
    return result ? "trusted" : result.error().text;
}

std::string folder_with_mode(const std::string& path, mode_t mode) {
    fs::create_directory(path);
    REQUIRE(::chmod(path.c_str(), mode) == 0);
    return path;
}

}  // namespace

TEST_CASE(
    "check_trusted_path: accepts files, links and missing names that no other user controls") {
    const TempDir dir;
    folder_with_mode(dir / "folder", 0755);
    dir.put("folder/file", "", 0644);
    fs::create_symlink("folder/../folder/./file", dir / "relative");
    fs::create_symlink(dir / "relative", dir / "absolute");
    for (const char* name : {"folder", "folder/", "folder/file", "absolute", "missing/file"}) {
        CAPTURE(name);
        CHECK(trust_in(dir / name) == "trusted");
    }
    CHECK(os::check_trusted_path("/bin/sh"));
}

TEST_CASE("check_trusted_path: names a file or parent that others can write, also behind a link") {
    const mode_t extra = GENERATE(as<mode_t>(), 0020, 0002);
    const TempDir dir;
    const std::string file = dir.put("file", "", 0644 | extra);
    const std::string folder = folder_with_mode(dir / "folder", 0755 | extra);
    dir.put("folder/private", "");
    fs::create_symlink("file", dir / "to-file");
    fs::create_symlink("folder/private", dir / "into-folder");
    fs::create_symlink("/bin/sh", dir / "folder/out");
    for (const char* name : {"file", "to-file"})
        CHECK_THAT(trust_in(dir / name), Catch::StartsWith(file + " can be written by"));
    for (const char* name :
         {"folder/private", "folder/missing", "folder/out", "folder/..", "into-folder"}) {
        CAPTURE(name);
        CHECK_THAT(trust_in(dir / name), Catch::Contains("`chmod go-w " + folder + "`"));
    }
}

TEST_CASE("check_trusted_path: in a sticky directory, it trusts only subdirectories") {
    const TempDir dir;
    folder_with_mode(dir / "shared", 01777);
    folder_with_mode(dir / "shared/own", 0755);
    dir.put("shared/own/file", "");
    dir.put("shared/file", "");
    fs::create_symlink("own", dir / "shared/link");
    CHECK(trust_in(dir / "shared/own/file") == "trusted");
    for (const char* name : {"shared/file", "shared/missing", "shared/link/file"})
        CHECK_THAT(trust_in(dir / name), Catch::StartsWith("other users can add files to"));
}

TEST_CASE("check_trusted_path: fails for a loop of links") {
    const TempDir dir;
    fs::create_symlink("loop", dir / "loop");
    CHECK_THAT(trust_in(dir / "loop"), Catch::StartsWith("cannot check"));
}

TEST_CASE("check_trusted_path: another user's file is trusted only for that user") {
    if (::geteuid() != 0)
        return test::skip("needs root");
    constexpr uid_t owner = 65534;
    const TempDir dir;
    const std::string file = dir.put("file", "", 0400);
    REQUIRE(::chown(file.c_str(), owner, 0) == 0);
    CHECK_THAT(trust_in(file), Catch::StartsWith(file + " belongs to another user"));
    CHECK(os::check_trusted_path(file, owner));
    CHECK_FALSE(os::check_trusted_path(file, owner - 1));
}
