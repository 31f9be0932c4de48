// Tests where keys are loaded from, and the warnings when two sources differ.
#include "daemon/config/keyring_source.h"

#include <catch2/catch.hpp>
#include <map>

using namespace muster;
using Catch::Matchers::Contains;

namespace {

swim::Key key(char fill) {
    return *swim::Key::from_bytes(std::string(32, fill));
}

swim::Keyring ring_of(std::string_view fills) {
    swim::Keyring out;
    for (const char fill : fills)
        REQUIRE(out.install(key(fill)));
    return out;
}

// Fake keyring files by path. Each letter is one key, and "!" makes the file unreadable.
struct Files {
    std::map<std::string, std::string> files;
    const char* credentials = nullptr;
    const char* copies = nullptr;

    Environment environment() const {
        Environment all;
        all.variable = [this](const char* name) {
            if (std::string_view(name) == credential_copies_variable)
                return copies;
            return std::string_view(name) == "CREDENTIALS_DIRECTORY" ? credentials : nullptr;
        };
        all.exists = [this](const std::string& path) { return files.contains(path); };
        all.read_keyring = [this](const std::string& path) -> Result<swim::Keyring> {
            const auto found = files.find(path);
            if (found == files.end() || found->second == "!")
                return Error{"cannot use the keyring " + path};
            return ring_of(found->second);
        };
        all.read_credential = all.read_keyring;
        return all;
    }
};

DaemonConfig kept_in(const std::string& data_dir) {
    DaemonConfig config;
    config.agent.data_dir = data_dir;
    return config;
}

}  // namespace

TEST_CASE("find_keys: finds no keys without a file or credential") {
    const Files none{{}, nullptr};
    DaemonConfig config = kept_in("/state");
    CHECK(find_keys(config, none.environment()));
    CHECK(config.agent.keyring.empty());
    CHECK(config.agent.keyring_file.empty());
    CHECK_FALSE(config.seeds_keyring);
}

TEST_CASE("find_keys: uses the stored keyring, with no warning if the credential matches") {
    const Files files{{{"/state/keyring", "ab"}, {"/given/keyring", "b"}},
                      GENERATE(static_cast<const char*>(nullptr), "/given", "/empty")};
    DaemonConfig config = kept_in("/state");
    CHECK(find_keys(config, files.environment()));
    CHECK(config.agent.keyring == ring_of("ab"));
    CHECK(config.agent.keyring_file == "/state/keyring");
    CHECK_FALSE(config.seeds_keyring);
    CHECK(config.notes.empty());
}

TEST_CASE("find_keys: a credential seeds the keyring at the first start") {
    const Files files{{{"/given/keyring", "a"}}, "/given"};
    DaemonConfig config = kept_in("/state");
    CHECK(find_keys(config, files.environment()));
    CHECK(config.agent.keyring == ring_of("a"));
    CHECK(config.agent.keyring_file == "/state/keyring");
    CHECK(config.seeds_keyring);
    CHECK(config.notes.empty());
}

TEST_CASE("find_keys: seeds a configured keyring file that is missing") {
    const Files files{{{"/given/keyring", "a"}}, "/given"};
    DaemonConfig config = kept_in("/state");
    config.agent.keyring_file = "/elsewhere/keys";
    CHECK(find_keys(config, files.environment()));
    CHECK(config.agent.keyring_file == "/elsewhere/keys");
    CHECK(config.seeds_keyring);
}

TEST_CASE("find_keys: an ephemeral agent always uses the credential") {
    const Files files{{{"/given/keyring", "a"}}, "/given"};
    DaemonConfig config = kept_in("");
    CHECK(find_keys(config, files.environment()));
    CHECK(config.agent.keyring == ring_of("a"));
    CHECK(config.agent.keyring_file.empty());
    CHECK_FALSE(config.seeds_keyring);
}

TEST_CASE("find_keys: warns about and ignores a credential key that was rotated out") {
    const Files files{{{"/state/keyring", "cd"}, {"/given/keyring", "abc"}}, "/given"};
    DaemonConfig config = kept_in("/state");
    CHECK(find_keys(config, files.environment()));
    CHECK(config.agent.keyring == ring_of("cd"));
    CHECK_FALSE(config.seeds_keyring);
    REQUIRE(config.notes.size() == 1);
    CHECK_THAT(config.notes[0],
               Contains("the systemd credential has 2 keys missing from /state/keyring"));
    CHECK_THAT(config.notes[0], !Contains(key('a').base64()));
}

TEST_CASE("find_keys: an unreadable credential is an error only if it is needed") {
    const Files needed{{{"/given/keyring", "!"}}, "/given"};
    DaemonConfig config = kept_in("/state");
    CHECK_FALSE(find_keys(config, needed.environment()));
    const Files beside{{{"/state/keyring", "a"}, {"/given/keyring", "!"}}, "/given"};
    config = kept_in("/state");
    CHECK(find_keys(config, beside.environment()));
    CHECK(config.agent.keyring == ring_of("a"));
    REQUIRE(config.notes.size() == 1);
    CHECK_THAT(config.notes[0], Contains("the systemd credential is ignored"));
}

TEST_CASE("find_keys: an unreadable keyring is an error even with a credential") {
    const Files files{{{"/state/keyring", "!"}, {"/given/keyring", "a"}},
                      GENERATE(static_cast<const char*>(nullptr), "/given")};
    DaemonConfig config = kept_in("/state");
    CHECK_FALSE(find_keys(config, files.environment()));
    CHECK(config.agent.keyring.empty());
}

TEST_CASE("find_keys: a configured key overrides the keyring and the credential") {
    const Files files{{{"/state/keyring", "b"}, {"/given/keyring", "c"}}, "/given"};
    DaemonConfig config = kept_in("/state");
    config.agent.keyring = ring_of("a");
    CHECK(find_keys(config, files.environment()));
    CHECK(config.agent.keyring == ring_of("a"));
    CHECK(config.agent.keyring_file == "/state/keyring-3ba3f5f4");
    CHECK_FALSE(config.seeds_keyring);
    REQUIRE(config.notes.size() == 1);
    CHECK_THAT(config.notes[0], Contains("encrypt_key"));
}

TEST_CASE("find_keys: rotated keys replace only the encrypt_key that they were rotated from") {
    Files files{{{"/state/keyring-3ba3f5f4", "bc"}}, nullptr};
    DaemonConfig same = kept_in("/state");
    same.agent.keyring = ring_of("a");
    DaemonConfig damaged = same;
    CHECK(find_keys(same, files.environment()));
    CHECK(same.agent.keyring == ring_of("bc"));
    REQUIRE(same.notes.size() == 1);
    CHECK_THAT(same.notes[0], Contains("encrypt_key has been rotated"));

    DaemonConfig changed = kept_in("/state");
    changed.agent.keyring = ring_of("d");
    CHECK(find_keys(changed, files.environment()));
    CHECK(changed.agent.keyring == ring_of("d"));
    CHECK(changed.notes.empty());

    // Falling back to encrypt_key would bring back a key that was removed.
    files.files["/state/keyring-3ba3f5f4"] = "!";
    CHECK_FALSE(find_keys(damaged, files.environment()));
}

TEST_CASE("find_keys: a directory that had keys starts without them only if that is allowed") {
    const Files files{{{"/state/encrypted", ""}}, nullptr};
    DaemonConfig config = kept_in("/state");
    const Result<void> result = find_keys(config, files.environment());
    REQUIRE(!result);
    CHECK_THAT(result.error().text,
               Contains("/state/keyring is missing") && Contains("allow_unencrypted"));
    config.allow_unencrypted = true;
    CHECK(find_keys(config, files.environment()));
    CHECK(config.agent.keyring.empty());
}

TEST_CASE("find_keys: seeding the keyring of a directory that had keys counts as a loss") {
    Files files{{{"/credentials/keyring", "a"}}, "/credentials"};
    const bool had_keys = GENERATE(false, true);
    if (had_keys)
        files.files["/state/encrypted"] = "";
    DaemonConfig config = kept_in("/state");
    CHECK(find_keys(config, files.environment()));
    CHECK(config.seeds_keyring);
    CHECK(config.agent.keyring_was_lost == had_keys);
}

TEST_CASE("credential_path: takes the unit's copy of each file that systemd did not pass") {
    Files host{{{"/passed/keyring", "a"}, {"/copies/keyring", "b"}, {"/copies/identity", ""}},
               "/passed",
               "/copies"};
    CHECK(credential_path(host.environment(), "keyring") == "/passed/keyring");
    CHECK(credential_path(host.environment(), "identity") == "/copies/identity");
    CHECK(credential_path(host.environment(), "other").empty());
    host.credentials = nullptr;
    CHECK(credential_path(host.environment(), "keyring") == "/copies/keyring");
    host.copies = nullptr;
    CHECK(credential_path(host.environment(), "keyring").empty());
}
