#include "agent/storage/store/data_dir.h"

#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

#include "tests/support/temp_dir.h"

namespace muster::store {
namespace {

TEST_CASE("DataDir: a second lock fails and names the holder") {
    const TempDir directory;
    {
        const Result<DataDir> first = DataDir::lock(directory.path);
        REQUIRE(first);
        CHECK(first->file("state.db") == directory.file("state.db"));
        const Result<DataDir> second = DataDir::lock(directory.path);
        REQUIRE_FALSE(second);
        CHECK(second.error().text ==
              "the data directory " + directory.path + " is in use by another process (pid " +
                  std::to_string(getpid()) + "; use a different --data-dir, or --ephemeral)");
    }
    CHECK(DataDir::lock(directory.path));
}

TEST_CASE("DataDir: a lock file that is a dangling link is named, and its target is not created") {
    const TempDir directory;
    std::filesystem::create_symlink("missing", directory.file("lock"));
    const Result<DataDir> locked = DataDir::lock(directory.path);
    REQUIRE_FALSE(locked);
    CHECK_THAT(locked.error().text, Catch::Contains("symbolic link that leads to no file"));
    CHECK_FALSE(std::filesystem::exists(directory.file("missing")));
}

TEST_CASE("DataDir: the lock is released when its holder dies") {
    const TempDir directory;
    int ready[2];
    REQUIRE(pipe(ready) == 0);
    const pid_t child = fork();
    if (child == 0) {
        const Result<DataDir> held = DataDir::lock(directory.path);
        const char answer = held ? 'y' : 'n';
        (void)!write(ready[1], &answer, 1);
        pause();
        _exit(1);
    }
    char answer = 0;
    REQUIRE(read(ready[0], &answer, 1) == 1);
    CHECK(answer == 'y');
    const Result<DataDir> refused = DataDir::lock(directory.path);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().text.contains("pid " + std::to_string(child) + ";"));
    kill(child, SIGKILL);
    REQUIRE(waitpid(child, nullptr, 0) == child);
    CHECK(DataDir::lock(directory.path));
    close(ready[0]);
    close(ready[1]);
}

TEST_CASE("DataDir: the lock file's content only affects the error message") {
    const TempDir directory;
    std::ofstream(directory.file("lock")) << "\x1b[31m12abc34 and much more than a number has";
    const Result<DataDir> first = DataDir::lock(directory.path);
    REQUIRE(first);
    std::ofstream(directory.file("lock")) << "\x1b[31m";
    const Result<DataDir> second = DataDir::lock(directory.path);
    REQUIRE_FALSE(second);
    CHECK(!second.error().text.contains('\x1b'));
}

TEST_CASE("DataDir: the error for a missing directory has its path and a hint") {
    const Result<DataDir> none = DataDir::lock("/nowhere/at/all");
    REQUIRE_FALSE(none);
    CHECK(none.error().text ==
          "cannot open /nowhere/at/all/lock: No such file or directory (see --data-dir and "
          "--ephemeral)");
}

TEST_CASE("DataDir: detects that the directory was deleted or moved") {
    const TempDir parent;
    const std::string path = parent.file("data");
    std::filesystem::create_directory(path);
    const Result<DataDir> directory = DataDir::lock(path);
    REQUIRE(directory);
    CHECK(directory->exists());
    SECTION("deleted") {
        std::filesystem::remove_all(path);
        CHECK_FALSE(directory->exists());
        std::filesystem::create_directory(path);
        CHECK_FALSE(directory->exists());
    }
    SECTION("moved away") {
        std::filesystem::rename(path, path + ".old");
        CHECK_FALSE(directory->exists());
    }
}

}  // namespace
}  // namespace muster::store
