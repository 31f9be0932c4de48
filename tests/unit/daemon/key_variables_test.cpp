// Tests that a key from the environment cannot vanish unnoticed, and that all else still starts.
#include <catch2/catch.hpp>
#include <map>

#include "agent/features/hosts/identity.h"
#include "daemon/config/load.h"
#include "tests/support/keys.h"

using namespace muster;

namespace {

// A host whose data directory is /data. Keyring files hold one key in base64.
struct Container {
    const std::string key = test::key_of('a', 32).base64();
    std::map<std::string, std::string> variables = {};
    std::map<std::string, std::string> files = {
        {"/ring", key},
        {"/identity", hosts::write_identity({"n1", test::key_of('b', 32)})},
        {"/key.toml", "encrypt_key = '" + key + "'"},
        {"/empty.toml", ""}};

    LoadedConfig load(std::vector<std::string> arguments = {}) const {
        arguments.emplace_back("--data-dir=/data");
        Environment environment;
        environment.variable = [this](const char* name) {
            return variables.contains(name) ? variables.at(name).c_str() : nullptr;
        };
        environment.exists = [this](const std::string& path) { return files.contains(path); };
        environment.read_file = [this](const std::string& path) -> Result<std::string> {
            if (!files.contains(path))
                return Error{"cannot read " + path};
            return files.at(path);
        };
        environment.read_keyring = [this](const std::string& path) {
            return swim::read_keyring(files.contains(path) ? files.at(path) : "");
        };
        environment.read_credential = environment.read_keyring;
        environment.host_name = "n1";
        return muster::load(arguments, environment);
    }

    // Leaves the marker as an agent does, and returns the settings.
    Settings start(std::vector<std::string> arguments = {}) {
        const LoadedConfig loaded = load(std::move(arguments));
        CAPTURE(loaded.errors);
        REQUIRE(loaded.errors.empty());
        files.erase("/data/key-variable");
        if (!loaded.settings.agent.key_variable.empty())
            files["/data/key-variable"] = loaded.settings.agent.key_variable;
        return loaded.settings;
    }
};

}  // namespace

TEST_CASE("key variables: the start is refused if the variable has become empty or unset") {
    using Catch::Matchers::Contains;
    const auto [name, value] = GENERATE(
        table<std::string, std::string>({{"MUSTER_ENCRYPT_KEY", test::key_of('a', 32).base64()},
                                         {"MUSTER_KEYRING", "/ring"},
                                         {"MUSTER_KEYRING_FILE", "/ring"},
                                         {"MUSTER_IDENTITY", "/identity"},
                                         {"MUSTER_CONFIG", "/key.toml"}}));
    const std::string how = GENERATE("empty", "unset");
    Container host;
    host.variables[name] = value;
    CHECK(host.start().notes.empty());
    host.variables[name] = "";
    if (how == "unset")
        host.variables.clear();
    const LoadedConfig refused = host.load();
    REQUIRE(refused.errors.size() == 1);
    CHECK_THAT(refused.errors[0], Contains(name + ", which is now " + how) &&
                                      Contains("MUSTER_ALLOW_UNENCRYPTED=true"));
    CHECK_FALSE(refused.only_keyring_failed);
    CHECK(host.load({"--validate"}).errors.empty());

    host.variables["MUSTER_ALLOW_UNENCRYPTED"] = "true";
    CHECK(host.start().agent.keyring.empty());
    host.variables.erase("MUSTER_ALLOW_UNENCRYPTED");
    const std::vector<std::string> notes(how == "empty" ? 1 : 0,
                                         name + " is empty, so it is ignored");
    CHECK(host.start().notes == notes);
}

TEST_CASE("key variables: white space does not replace the value that held the key") {
    const auto [name, value] = GENERATE(
        table<std::string, std::string>({{"MUSTER_ENCRYPT_KEY", test::key_of('a', 32).base64()},
                                         {"MUSTER_KEYRING", "/ring"},
                                         {"MUSTER_IDENTITY", "/identity"},
                                         {"MUSTER_CONFIG", "/key.toml"}}));
    Container host;
    host.variables[name] = value;
    host.start();
    host.variables[name] = GENERATE(" ", "\r\n", "\t");
    CAPTURE(name);
    CHECK_FALSE(host.load().errors.empty());
}

TEST_CASE("key variables: a marker without a known name still refuses the start") {
    Container host;
    host.files["/data/key-variable"] = GENERATE("", "PATH");
    host.variables["PATH"] = "/bin";
    CHECK_THAT(host.load().errors.at(0), Catch::Matchers::Contains("an environment variable"));
}

TEST_CASE("key variables: deleting the key from the file or the flags turns encryption off") {
    Container host;
    std::vector<std::string> flags;
    SECTION("a flag") {
        host.start({"--keyring=/ring"});
    }
    SECTION("a file that a flag names") {
        host.variables["MUSTER_CONFIG"] = "/empty.toml";
        host.start({"--config=/key.toml"});
        host.variables.clear();
        flags = {"--config=/key.toml"};
    }
    SECTION("a file that a variable names") {
        host.variables["MUSTER_CONFIG"] = "/key.toml";
        host.start();
    }
    host.files["/key.toml"] = "";
    CHECK(host.start(flags).agent.keyring.empty());
}

TEST_CASE("key variables: the key may move to another source") {
    Container host;
    host.variables["MUSTER_ENCRYPT_KEY"] = host.key;
    host.start();
    host.variables.clear();
    const std::string source =
        GENERATE("--keyring=/ring", "--config=/key.toml", "/data/keyring", "/credentials/keyring");
    CAPTURE(source);
    host.variables["CREDENTIALS_DIRECTORY"] = "/credentials";
    std::vector<std::string> flags;
    if (source.starts_with("--"))
        flags.push_back(source);
    else
        host.files[source] = host.key;
    const Settings settings = host.start(flags);
    CHECK_FALSE(settings.agent.keyring.empty());
    CHECK_FALSE(settings.agent.keyring_was_lost);
    CHECK(settings.agent.key_variable.empty());
}
