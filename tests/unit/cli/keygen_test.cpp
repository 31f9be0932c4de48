#include "cli/commands/keys/keygen.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "tests/support/temp_dir.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;
using Catch::Matchers::StartsWith;

namespace {

constexpr char key[] = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

}  // namespace

TEST_CASE("random_key: returns 32 bytes that differ each time") {
    CHECK(random_key().size() == 32);
    CHECK(random_key() != random_key());
}

TEST_CASE("write_new_keyring: uses mode 0600 and Serf's format") {
    TempDir directory;
    const std::string path = directory.path + "/keyring";
    REQUIRE(write_new_keyring(path, key));
    CHECK(file_content(path) == "[\n  \"" + std::string(key) + "\"\n]");
    struct stat found{};
    REQUIRE(::stat(path.c_str(), &found) == 0);
    CHECK((found.st_mode & 0777) == 0600);
}

TEST_CASE("write_new_keyring: never overwrites a file or follows a symlink") {
    TempDir directory;
    const std::string path = directory.path + "/keyring";
    std::ofstream(path) << "precious";
    const Result<void> result = write_new_keyring(path, key);
    REQUIRE(!result);
    CHECK_THAT(result.error().text, StartsWith("cannot create the keyring file " + path) &&
                                        Contains("a keyring is never overwritten"));
    CHECK(file_content(path) == "precious");
    const std::string link = directory.path + "/link";
    REQUIRE(::symlink((directory.path + "/elsewhere").c_str(), link.c_str()) == 0);
    CHECK_FALSE(write_new_keyring(link, key));
    CHECK_FALSE(std::filesystem::exists(directory.path + "/elsewhere"));
}

TEST_CASE("write_new_keyring: the error names the path and the cause") {
    const Result<void> result = write_new_keyring("/nowhere/keyring", key);
    REQUIRE(!result);
    CHECK_THAT(result.error().text, Contains("/nowhere/keyring") && Contains("No such file"));
    CHECK(!write_new_keyring("/nowhere/keyring", "no key").error().text.contains("/nowhere"));
}

TEST_CASE("keygen: prints the key or writes a new keyring file") {
    RecordingTerminal printed;
    CHECK(run({"keygen"}, {}, printed) == ExitStatus::Done);
    REQUIRE(printed.output.size() == 45);
    CHECK(format::decode_base64(printed.output.substr(0, 44))->size() == 32);
    const TempDir directory;
    const std::string path = directory / "keyring";
    RecordingTerminal written;
    CHECK(run({"keygen", "--keyring", path}, {}, written) == ExitStatus::Done);
    CHECK_THAT(written.output, StartsWith("wrote new key ") && EndsWith(" to " + path + "\n"));
    RecordingTerminal again;
    CHECK(run({"keygen", "--keyring", path}, {}, again) == ExitStatus::Error);
    CHECK_THAT(again.errors, Contains("a keyring is never overwritten"));
}
