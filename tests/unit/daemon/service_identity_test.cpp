// Tests where --validate finds the identity that musterd.service gets as a credential.
#include <catch2/catch.hpp>
#include <map>

#include "agent/features/hosts/identity.h"
#include "agent/platform/os/service_paths.h"
#include "daemon/config/load.h"

using namespace muster;
using Catch::Matchers::Contains;

namespace {

// A host on which `muster init` has run, and which has invited nobody yet.
struct FirstHost {
    LoadedConfig load(const std::string& config, const char* action = "--validate") const {
        Environment environment;
        environment.variable = [](const char*) -> const char* { return nullptr; };
        environment.exists = [this](const std::string& path) { return files.contains(path); };
        environment.read_file = [this](const std::string& path) -> Result<std::string> {
            return files.at(path);
        };
        environment.read_keyring = [](const std::string&) -> Result<swim::Keyring> {
            return swim::Keyring();
        };
        environment.host_name = "host";
        environment.is_root = is_root;
        if (std::string_view(action) == "rehearse")
            return muster::load({action, "--config", config}, environment);
        if (config.empty())
            return muster::load({action}, environment);
        return muster::load({"--config", config, "--data-dir", os::service_data_dir, action},
                            environment);
    }

    std::map<std::string, std::string> files{
        {os::service_config_file, ""},
        {"/tmp/new.toml", ""},
        {os::service_identity_file,
         hosts::write_identity({"n1", *swim::Key::from_bytes(std::string(32, 'k'))})},
        {"/var/lib/muster/encrypted", ""},
        {"/var/lib/muster/hosts", std::string{1, 0, 0}}};  // a list without envelopes
    bool is_root = true;
};

}  // namespace

TEST_CASE_METHOD(FirstHost, "load: root validates with the identity of the service") {
    const std::string config =
        GENERATE(as<std::string>{}, os::service_config_file, "/tmp/new.toml");
    const LoadedConfig loaded = load(config);
    CHECK(loaded.errors.empty());
    CHECK(loaded.config.agent.node.swim.name == "n1");
    SECTION("another node name is an error") {
        files[config] = "node = 'n2'";
        CHECK_THAT(load(config).errors.at(0), Contains("is for 'n1'"));
    }
    SECTION("a lost identity is an error") {
        files.erase(os::service_identity_file);
        CHECK_THAT(load(config).errors.at(0), Contains("identity is missing"));
    }
    SECTION("an agent that is started by hand does not take it") {
        CHECK_THAT(load(config, "--log-level=info").errors.at(0), Contains("identity is missing"));
    }
}

TEST_CASE_METHOD(FirstHost, "load: a member can validate the configuration of another host") {
    files["/var/lib/muster/keyring"] = "";
    files["/tmp/new.toml"] = "node = 'n2'";
    CHECK(load("/tmp/new.toml").errors.empty());
}

TEST_CASE_METHOD(FirstHost, "load: another user is warned that the identity was not checked") {
    is_root = false;
    const LoadedConfig loaded = load(os::service_config_file);
    CHECK(loaded.errors.empty());
    CHECK_THAT(loaded.warnings.at(0), Contains("the identity was not checked"));
}

TEST_CASE_METHOD(FirstHost, "load: root is warned if --validate leaves out the service's file") {
    CHECK_THAT(load("").warnings.at(0), Contains("add --config /etc/muster/musterd.toml"));
    CHECK(load(os::service_config_file).warnings.empty());
    files.erase(os::service_config_file);
    CHECK(load("").warnings.empty());
}

TEST_CASE_METHOD(FirstHost, "load: a rehearsal needs no identity, keyring or data directory") {
    is_root = GENERATE(true, false);
    const auto [config, is_encrypted] = GENERATE(table<std::string, bool>({
        {"", false},
        {"voter = true\nexpect = 3", false},
        {"identity = '/missing'", true},
        {"keyring = '/var/lib/muster/keyring'", true},
    }));
    files[os::service_config_file] = config;
    const LoadedConfig loaded = load(os::service_config_file, "rehearse");
    CHECK(loaded.errors.empty());
    CHECK_FALSE(loaded.config.agent.node.identity);
    CHECK(loaded.config.agent.keyring.empty() != is_encrypted);
}
