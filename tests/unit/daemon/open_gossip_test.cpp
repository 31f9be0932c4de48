#include "daemon/config/open_gossip.h"

#include <catch2/catch.hpp>
#include <map>

#include "agent/features/hosts/identity.h"
#include "tests/support/keys.h"

using namespace muster;

namespace {

// A host on which the agent starts. Keyring files hold one key in base64.
struct KeyedHost {
    const std::string key = test::key_of('a', 32).base64();
    std::map<std::string, std::string> variables = {};
    std::map<std::string, std::string> files = {
        {"/ring", key},
        {"/credentials/keyring", key},
        {"/identity", hosts::write_identity({"n1", test::key_of('b', 32)})},
        {"/etc/muster/musterd.toml", ""}};
    bool is_root = true;

    Environment environment() const {
        Environment result;
        result.host_name = "n1";
        result.is_root = is_root;
        result.variable = [this](const char* name) {
            return variables.contains(name) ? variables.at(name).c_str() : nullptr;
        };
        result.exists = [this](const std::string& path) { return files.contains(path); };
        result.read_file = [this](const std::string& path) -> Result<std::string> {
            return files.at(path);
        };
        result.read_credential = result.read_keyring = [this](const std::string& path) {
            return files.contains(path) ? swim::read_keyring(files.at(path)) : Error{"missing"};
        };
        return result;
    }

    LoadedConfig load(const std::vector<std::string>& arguments) const {
        LoadedConfig loaded = muster::load(arguments, environment());
        CAPTURE(loaded.errors);
        REQUIRE(loaded.errors.empty());
        return loaded;
    }

    // Returns an empty string if the agent starts.
    std::string refusal(const std::vector<std::string>& arguments = {}) const {
        DaemonConfig config = load(arguments).config;
        const Result<void> result = refuse_open_gossip(config, environment());
        return result ? "" : result.error().text;
    }

    std::string warning(std::vector<std::string> arguments = {}) const {
        arguments.emplace_back("--validate");
        return missing_key_warning(load(arguments), environment());
    }
};

}  // namespace

TEST_CASE("open gossip: every source of a key counts, unless it is empty") {
    KeyedHost host;
    const std::map<std::string, std::string> sources = {{"MUSTER_ENCRYPT_KEY", host.key},
                                                        {"MUSTER_KEYRING", "/ring"},
                                                        {"MUSTER_IDENTITY", "/identity"},
                                                        {"CREDENTIALS_DIRECTORY", "/credentials"},
                                                        {"MUSTER_ALLOW_UNENCRYPTED", "true"}};
    for (const auto& [name, value] : sources) {
        CAPTURE(name);
        host.variables = {{name, value}};
        CHECK(host.refusal().empty());
        CHECK(host.warning().empty());
        host.variables = {{name, ""}};
        CHECK_THAT(host.refusal(), Catch::Contains("allow_unencrypted"));
        CHECK_THAT(host.warning(), Catch::Contains("allow_unencrypted"));
    }
    host.files["/var/lib/muster/keyring"] = host.key;
    CHECK(host.refusal().empty());
}

TEST_CASE("open gossip: an agent on loopback needs no key, and stays there") {
    const KeyedHost host;
    for (const char* const flag : {"--bind=127.0.0.5", "--bind=[::1]:7946", "--bind=localhost",
                                   "--interface=lo", "--allow-unencrypted"}) {
        CHECK(host.warning({flag}).empty());
    }
    CHECK_FALSE(host.refusal({"--advertise=127.0.0.1"}).empty());

    const bool has_key = GENERATE(false, true);
    DaemonConfig config = host.load({"--bind=127.0.0.1"}).config;
    if (has_key)
        config.agent.keyring = *swim::read_keyring(host.key);
    config.agent.interface.emplace();
    CHECK(refuse_open_gossip(config, host.environment()));
    CHECK(config.agent.interface.has_value() == has_key);
}

TEST_CASE("open gossip: an agent on loopback needs a key to advertise another address") {
    const KeyedHost host;
    for (const char* const flag : {"--advertise=127.0.0.2", "--advertise=:7000"}) {
        CHECK(host.refusal({"--bind=127.0.0.1", flag}).empty());
        CHECK(host.warning({"--bind=127.0.0.1", flag}).empty());
    }
    CHECK_FALSE(host.refusal({"--bind=127.0.0.1", "--advertise=10.0.0.1"}).empty());
    CHECK_FALSE(host.warning({"--bind=127.0.0.1", "--advertise=10.0.0.1"}).empty());
    CHECK_FALSE(host.warning({"--bind=127.0.0.1", "--advertise=gateway.example"}).empty());
}

TEST_CASE("open gossip: --validate is not certain about a name that it does not resolve") {
    const KeyedHost host;
    CHECK_THAT(host.warning({"--bind=10.0.0.1"}), Catch::Contains("will fail"));
    CHECK_THAT(host.warning({"--bind=n1"}), Catch::Contains("may fail"));
}

TEST_CASE("open gossip: a host that has run before is advised how to keep its cluster") {
    KeyedHost host;
    const auto names_keyring = Catch::Contains("/var/lib/muster/keyring");
    CHECK_THAT(host.refusal(), Catch::Contains("(run `muster init`") && names_keyring);
    host.files["/var/lib/muster/state.db"] = "";
    CHECK_THAT(host.refusal(), Catch::Contains("allow_unencrypted = true to rejoin") &&
                                   names_keyring && !Catch::Contains("muster init"));
}

TEST_CASE("open gossip: --validate tells an ordinary user that it cannot check the keys") {
    KeyedHost host;
    host.is_root = false;
    const std::string service = "--config=/etc/muster/musterd.toml";
    CHECK_THAT(host.warning({service}),
               Catch::Contains("not checked") && !Catch::Contains("allow_unencrypted"));
    CHECK(host.warning({service, "--keyring=/ring"}).empty());
    CHECK_THAT(host.warning({"--data-dir=/data"}), Catch::Contains("allow_unencrypted"));
}

TEST_CASE("open gossip: the refusal names an identity that is unused or lost") {
    KeyedHost host;
    host.files["/var/lib/muster/hosts"] = "n1 10.0.0.1 alive\n";  // a hook's file
    CHECK_THAT(host.refusal(), Catch::Contains("allow_unencrypted"));
    CHECK(host.warning({"--keyring=/ring"}).empty());
    host.files["/var/lib/muster/hosts"] = std::string{1, 0, 0};  // a list without envelopes
    CHECK_THAT(host.refusal(), Catch::Contains("its identity is missing"));
    CHECK_THAT(host.warning(), Catch::Contains("its identity is missing"));
    host.files["/etc/credstore/musterd.identity"] = host.files["/identity"];
    CHECK_THAT(host.refusal(), Catch::Contains("did not get the service's identity") &&
                                   !Catch::Contains("allow_unencrypted"));
    CHECK(host.warning().empty());
}

TEST_CASE("open gossip: --validate knows the service's credentials") {
    KeyedHost host;
    const std::vector<std::string> service = {"--config=/etc/muster/musterd.toml"};
    CHECK_FALSE(host.warning(service).empty());
    const std::string name = GENERATE("identity", "keyring");
    host.files["/etc/credstore/musterd." + name] = host.files["/identity"];
    CHECK(host.warning(service).empty());
}

TEST_CASE(
    "Open gossip: an empty variable for a key stops an agent on loopback, unless it has another") {
    const std::string name =
        GENERATE("MUSTER_ENCRYPT_KEY", "MUSTER_KEYRING", "MUSTER_KEYRING_FILE", "MUSTER_IDENTITY");
    KeyedHost host;
    host.variables = {{name, ""}};
    const std::string loopback = "--bind=127.0.0.1";
    CHECK(host.refusal({loopback}).contains(name + " is empty"));
    CHECK(host.warning({loopback}).contains(name + " is empty"));
    for (const char* other : {"--keyring=/ring", "--identity=/identity", "--allow-unencrypted"}) {
        CHECK(host.refusal({loopback, other}).empty());
        CHECK(host.warning({loopback, other}).empty());
    }
    host.variables.clear();
    CHECK(host.refusal({loopback}).empty());
}
