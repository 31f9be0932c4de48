// The keyring's file on a real file system.
#include "agent/storage/store/keyring_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/support/keys.h"
#include "tests/support/skip.h"
#include "tests/support/temp_dir.h"

using namespace muster;
using muster::test::order;
using muster::test::ring_of;

namespace {

constexpr const char* two_keys =
    "[\n  \"YWFhYWFhYWFhYWFhYWFhYQ==\",\n  \"YmJiYmJiYmJiYmJiYmJiYg==\"\n]";

mode_t mode_of(const std::string& path) {
    struct stat is{};
    REQUIRE(stat(path.c_str(), &is) == 0);
    return is.st_mode & 07777U;
}

std::string load_error(const std::string& path) {
    const Result<swim::Keyring> ring = store::load_keyring(path);
    return ring ? "" : ring.error().text;
}

std::size_t files_in(const std::string& directory) {
    return static_cast<std::size_t>(
        std::distance(std::filesystem::directory_iterator(directory), {}));
}

}  // namespace

TEST_CASE("load_keyring: loads a file that only its owner can access") {
    TempDir dir;
    const mode_t mode = GENERATE(0600U, 0400U, 0700U);
    const std::string path = dir.put("ring", two_keys, mode);
    const Result<swim::Keyring> ring = store::load_keyring(path);
    REQUIRE(ring);
    CHECK(order(*ring) == "ab");
}

TEST_CASE("load_keyring: accepts bare keys, a byte order mark and any line ending") {
    TempDir dir;
    const auto [text, keys] = GENERATE(table<std::string, std::string>({
        {"YWFhYWFhYWFhYWFhYWFhYQ==", "a"},
        {"YmJiYmJiYmJiYmJiYmJiYg==\r\n\r\nYWFhYWFhYWFhYWFhYWFhYQ==\r\n", "ba"},
        {std::string("\xef\xbb\xbf") + two_keys, "ab"},
    }));
    const Result<swim::Keyring> ring = store::load_keyring(dir.put("ring", text));
    REQUIRE(ring);
    CHECK(order(*ring) == keys);
    CHECK_THAT(load_error(dir.put("bad", "YWFhYWFhYWFhYWFhYWFhYQ==\nc2VjcmV0\n")),
               Catch::EndsWith("key 2: key size must be 16, 24 or 32 bytes"));
}

TEST_CASE("load_keyring: rejects a file that others can access, with a hint") {
    TempDir dir;
    const auto [mode, text] = GENERATE(table<mode_t, std::string>({
        {0644, "0644"},
        {0640, "0640"},
        {0604, "0604"},
        {0620, "0620"},
        {0666, "0666"},
        {0601, "0601"},
    }));
    const std::string path = dir.put("ring", two_keys, mode);
    CHECK(load_error(path) == "cannot use the keyring " + path + ": its mode " + text +
                                  " gives other users access to the keys (run: chmod 600 " + path +
                                  ")");
}

TEST_CASE("load_keyring: rejects another user's file and names both users") {
    if (geteuid() != 0)
        return muster::test::skip("only root can become another user");
    TempDir dir;
    REQUIRE(chmod(dir.path.c_str(), 0755) == 0);
    const std::string path = dir.put("ring", two_keys);
    REQUIRE(seteuid(65534) == 0);
    const std::string said = load_error(path);
    REQUIRE(seteuid(0) == 0);
    CHECK(said == "cannot use the keyring " + path +
                      ": Permission denied: it belongs to root, and musterd runs as nobody (run: "
                      "chown nobody " +
                      path + ")");
}

TEST_CASE("load_keyring: an error names the invalid file without quoting its content") {
    TempDir dir;
    const std::string absent = dir.path + "/absent";
    CHECK(load_error(absent) ==
          "cannot use the keyring " + absent + ": No such file or directory (see --keyring)");
    CHECK(load_error(dir.path) == "cannot use the keyring " + dir.path + ": it is not a file");
    const std::string pipe = dir.path + "/pipe";
    REQUIRE(mkfifo(pipe.c_str(), 0600) == 0);
    CHECK(load_error(pipe) == "cannot use the keyring " + pipe + ": it is not a file");
    const std::string empty = dir.put("empty", "");
    CHECK(load_error(empty) == empty +
                                   ": the keyring: expected a JSON array of base64 strings, or one "
                                   "base64 key of 16, 24 or 32 bytes per line");
    const std::string large = dir.put("large", std::string(swim::max_keyring_file_size + 1, ' '));
    CHECK(load_error(large) == large + ": the keyring: expected at most 16384 bytes, found more");
    const std::string bad = dir.put("bad", R"(["YWFhYWFhYWFhYWFhYWFhYQ==", "c2VjcmV0"])");
    CHECK(load_error(bad) == bad + ": the keyring: key 2: key size must be 16, 24 or 32 bytes");
}

TEST_CASE("save_keyring: writes a private file in Serf's format and leaves no temporary") {
    TempDir dir;
    const std::string path = dir.put("ring", "[\"YmJiYmJiYmJiYmJiYmJiYg==\"]", 0400);
    // Simulate a temporary file left by a crash, and a permissive umask.
    dir.put("ring.new", "half of a keyr", 0644);
    const mode_t before = umask(0);
    CHECK(store::save_keyring(path, ring_of("ab")));
    umask(before);
    CHECK(file_content(path) == two_keys);
    CHECK(mode_of(path) == 0600);
    CHECK(files_in(dir.path) == 1);
    const Result<swim::Keyring> back = store::load_keyring(path);
    REQUIRE(back);
    CHECK(order(*back) == "ab");
}

TEST_CASE("save_keyring: writes to the target of a symlink") {
    TempDir dir;
    const std::string path = dir.put("real", "[]");
    const std::string link = dir.path + "/link";
    std::filesystem::create_symlink(path, link);
    CHECK(store::save_keyring(link, ring_of("ab")));
    CHECK(std::filesystem::is_symlink(link));
    CHECK(file_content(path) == two_keys);
}

TEST_CASE("save_keyring: does not follow a symlink at the temporary path") {
    TempDir dir;
    const std::string path = dir.put("ring", "[]");
    const std::string victim = dir.put("victim", "of others", 0644);
    std::filesystem::create_symlink(victim, path + ".new");
    CHECK(store::save_keyring(path, ring_of("ab")));
    CHECK(file_content(victim) == "of others");
    CHECK(file_content(path) == two_keys);
}

TEST_CASE("save_keyring: a failure keeps the old file and reports the cause") {
    TempDir dir;
    const std::string nowhere = dir.path + "/absent/ring";
    const Result<void> result = store::save_keyring(nowhere, ring_of("ab"));
    REQUIRE(!result);
    CHECK(result.error().text == "cannot create " + nowhere + ".new: No such file or directory");

    // A directory at the temporary path makes the write fail even for root.
    const std::string path = dir.put("ring", "before");
    std::filesystem::create_directory(path + ".new");
    const Result<void> blocked = store::save_keyring(path, ring_of("ab"));
    REQUIRE(!blocked);
    CHECK(blocked.error().text == "cannot create " + path + ".new: File exists");
    CHECK(file_content(path) == "before");
}
