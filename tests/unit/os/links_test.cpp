#include "agent/platform/os/links.h"

#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <filesystem>
#include <thread>

#include "agent/platform/os/replace_file.h"
#include "tests/support/skip.h"
#include "tests/support/temp_dir.h"

using namespace muster;
namespace fs = std::filesystem;

namespace {

std::string foreign_link(const std::string& target, const std::string& path) {
    constexpr uid_t nobody = 65534;
    fs::create_symlink(target, path);
    REQUIRE(::lchown(path.c_str(), nobody, nobody) == 0);
    return path;
}

}  // namespace

TEST_CASE("replace_file: follows a chain of this user's links, and keeps them") {
    const auto links = GENERATE(os::Links::Any, os::Links::Trusted);
    const TempDir dir;
    fs::create_directories(dir / "deep/folder");
    const std::string file = dir.put("deep/file", "old");
    fs::create_symlink("deep/folder", dir / "folder");
    fs::create_symlink("../file", dir / "folder/second");
    fs::create_symlink(dir / "folder/second", dir / "first");
    Result<os::StagedFile> staged = os::StagedFile::write(dir / "first", "new", 0600, links);
    REQUIRE(staged);
    REQUIRE(staged->commit());
    CHECK(file_content(file) == "new");
    CHECK(fs::is_symlink(dir / "first"));
    CHECK(fs::is_symlink(dir / "folder/second"));
}

TEST_CASE("replace_file: replaces a link that leads nowhere") {
    const std::string target = GENERATE("missing", "missing/file", "link");
    const TempDir dir;
    fs::create_symlink(target, dir / "link");
    REQUIRE(os::replace_file(dir / "link", "new", 0600));
    CHECK_FALSE(fs::is_symlink(dir / "link"));
    CHECK(file_content(dir / "link") == "new");
    CHECK(dir.count() == 1);
}

TEST_CASE("replace_file: refuses anything but a regular file, also behind a link") {
    const TempDir dir;
    REQUIRE(::mkfifo((dir / "fifo").c_str(), 0600) == 0);
    fs::create_symlink("fifo", dir / "link");
    for (const std::string& path : {dir / "fifo", dir / "link", dir.path}) {
        CAPTURE(path);
        CHECK_FALSE(os::can_replace(path));
        const Result<void> result = os::replace_file(path, "secret", 0600);
        REQUIRE_FALSE(result);
        CHECK_THAT(result.error().text, Catch::Contains(path + ": it is not a regular file"));
    }
    CHECK(fs::is_fifo(dir / "link"));
    CHECK(dir.count() == 2);
}

TEST_CASE("resolve_links: finds the target while another thread keeps replacing it") {
    const TempDir dir;
    const std::string file = dir.put("file", "");
    fs::create_symlink(file, dir / "link");
    constexpr int replacements = 2000;
    std::atomic<bool> is_done = false;
    std::thread writer([&] {
        for (int count = 0; count < replacements; ++count)
            fs::rename(dir.put("next", ""), file);
        is_done = true;
    });
    int wrong = 0;
    while (!is_done) {
        const Result<std::string> target = os::resolve_links(dir / "link");
        wrong += target && *target == file ? 0 : 1;
    }
    writer.join();
    CHECK(wrong == 0);
}

TEST_CASE("resolve_links: root trusts no other user's link, even behind its own") {
    if (::geteuid() != 0)
        return test::skip("needs root");
    const TempDir dir;
    dir.put("file", "");
    const std::string foreign = foreign_link(GENERATE("file", "missing"), dir / "foreign");
    fs::create_symlink("foreign", dir / "own");
    for (const std::string& path : {foreign, dir / "own"}) {
        const Result<std::string> target = os::resolve_links(path, os::Links::Trusted);
        REQUIRE_FALSE(target);
        CHECK_THAT(target.error().text, Catch::StartsWith(foreign + " is another user's"));
        CHECK(os::resolve_links(path, os::Links::Any));
    }
}

TEST_CASE("StagedFile: does not follow a link that appears before the commit") {
    const TempDir dir;
    const std::string other = dir.put("other", "notes");
    Result<os::StagedFile> staged = os::StagedFile::write(dir / "file", "new", 0600);
    REQUIRE(staged);
    fs::create_symlink(other, dir / "file");
    REQUIRE(staged->commit());
    CHECK(file_content(other) == "notes");
    CHECK(file_content(dir / "file") == "new");
}

TEST_CASE("resolve_links: refuses another user's link only in a shared folder") {
    if (::geteuid() != 0)
        return test::skip("needs root");
    const TempDir dir;
    const std::string file = dir.put("file", "");
    const std::string foreign = foreign_link("file", dir / "foreign");
    fs::create_symlink("file", dir / "own");
    const auto [mode, owner, is_followed] = GENERATE(table<mode_t, uid_t, bool>(
        {{01777, 0, false}, {00777, 0, true}, {01755, 0, true}, {01777, 65534, true}}));
    REQUIRE(::chmod(dir.path.c_str(), mode) == 0);
    REQUIRE(::chown(dir.path.c_str(), owner, owner) == 0);
    const Result<std::string> target = os::resolve_links(foreign);
    REQUIRE(static_cast<bool>(target) == is_followed);
    CHECK_THAT(target ? *target : target.error().text,
               Catch::Contains(is_followed ? file : "in a shared folder"));
    CHECK(os::resolve_links(dir / "own"));
}

TEST_CASE("advice_for_root: gives no command if another user's link is on the way") {
    if (::geteuid() != 0)
        return test::skip("needs root");
    const TempDir dir;
    fs::create_directory(dir / "folder");
    dir.put("folder/file", "");
    const std::string foreign = foreign_link("folder", dir / "foreign");
    fs::create_symlink("foreign/file", dir / "indirect");
    fs::create_symlink("folder", dir / "own");
    fs::create_symlink("loop", dir / "loop");
    for (const std::string& path : {foreign, foreign + "/file", dir / "indirect"}) {
        CHECK(os::advice_for_root(path, "run it") ==
              foreign + " is another user's symbolic link to folder: find out who made it");
    }
    for (const std::string& path : {dir / "folder/file", dir / "own/file", dir / "loop"})
        CHECK(os::advice_for_root(path, "run it") == "run it");
}
