// The file that stores a watch's position.
#include "cli/commands/watch/cursor.h"

#include <sys/stat.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include "tests/support/temp_dir.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::StartsWith;

namespace {

void fill(const std::string& path, const std::string& text) {
    std::ofstream(path) << text;
}

}  // namespace

TEST_CASE("Cursor: is read back as written, and leaves no other file") {
    const TempDir folder;
    const std::string path = folder / "cursor";
    const auto none = read_cursor(path);
    REQUIRE(none);
    CHECK_FALSE(*none);
    for (const std::uint64_t seq : {0ULL, 17ULL, 18446744073709551614ULL}) {
        REQUIRE(write_cursor(path, {.journal = "5f0c", .seq = seq}));
        const auto read = read_cursor(path);
        REQUIRE(read);
        CHECK(**read == Cursor{.journal = "5f0c", .seq = seq});
    }
    REQUIRE(write_cursor(path, {.journal = "5f0c", .seq = 17, .is_ahead = true}));
    CHECK((**read_cursor(path)).is_ahead);
    REQUIRE(write_cursor(path, {.journal = "5f0c", .seq = 17}));
    CHECK(file_content(path) == "{\"journal\":\"5f0c\",\"seq\":17}\n");
    CHECK(folder.count() == 1);
}

TEST_CASE("Cursor: a temporary file left by a crash is harmless") {
    const TempDir folder;
    fill(folder / "cursor", R"({"journal":"a","seq":1})");
    fill(folder / "cursor.new", "{\"jour");
    CHECK((*read_cursor(folder / "cursor"))->seq == 1);
    REQUIRE(write_cursor(folder / "cursor", {.journal = "a", .seq = 2}));
    CHECK((*read_cursor(folder / "cursor"))->seq == 2);
    CHECK(folder.count() == 1);
}

TEST_CASE("Cursor: writing through a symbolic link keeps the link") {
    const TempDir folder;
    fill(folder / "real", R"({"journal":"a","seq":1})");
    REQUIRE(::symlink("real", (folder / "link").c_str()) == 0);
    REQUIRE(write_cursor(folder / "link", {.journal = "a", .seq = 2}));
    CHECK(std::filesystem::is_symlink(folder / "link"));
    CHECK((*read_cursor(folder / "real"))->seq == 2);
}

TEST_CASE("Cursor: a malformed file is an error that names it") {
    const TempDir folder;
    const auto text = GENERATE(values<std::string>({
        "",
        "17\n",
        "[1]",
        "{\"journal\":\"a\"}",
        "{\"seq\":1}",
        "{\"journal\":\"\",\"seq\":1}",
        "{\"journal\":\"a\",\"seq\":-1}",
        "{\"journal\":\"a\",\"seq\":\"1\"}",
        "{\"journal\":\"a\",\"seq\":1}\n{\"journal\":\"a\",\"seq\":2}",
        "{\"journal\":\"a\",\"seq\":1,\"x\":\"" + std::string(5000, 'x') + "\"}",
    }));
    CAPTURE(text);
    fill(folder / "cursor", text);
    const auto read = read_cursor(folder / "cursor");
    REQUIRE_FALSE(read);
    CHECK(read.error().text ==
          folder / "cursor" +
              " is not a cursor file (choose another path, or remove it to start over)");
}

TEST_CASE("Cursor: system errors name the file") {
    const TempDir folder;
    const std::string nowhere = folder / "no/cursor";
    const auto written = write_cursor(nowhere, {.journal = "a", .seq = 2});
    REQUIRE_FALSE(written);
    CHECK(written.error().text == "cannot write the cursor " + nowhere + ": cannot create " +
                                      nowhere + ".new: No such file or directory");
    const auto read = read_cursor(folder.path);
    REQUIRE_FALSE(read);
    CHECK_THAT(read.error().text, StartsWith("cannot read the cursor "));
}
