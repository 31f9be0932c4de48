// Tests the data behind `muster config`: every option with its value and origin.
#include "daemon/config/effective.h"

#include <catch2/catch.hpp>
#include <map>

#include "daemon/config/files.h"
#include "daemon/config/load.h"

using namespace muster;
using api::ConfigEntry;

namespace {

struct Host {
    std::map<std::string, std::string> variables;
    std::map<std::string, std::string> files;  // by path
    std::vector<std::string> arguments = {"--config=/e/musterd.toml"};

    LoadedConfig load() const {
        Environment environment;
        environment.variable = [this](const char* name) -> const char* {
            const auto found = variables.find(name);
            return found == variables.end() ? nullptr : found->second.c_str();
        };
        environment.read_file = [this](const std::string& path) -> Result<std::string> {
            const auto found = files.find(path);
            return found == files.end() ? Result<std::string>(Error{"cannot read " + path})
                                        : found->second;
        };
        environment.list_directory = [this](const std::string& folder) {
            std::vector<std::string> names;
            for (const auto& [path, text] : files)
                if (path.starts_with(folder + "/"))
                    names.push_back(path.substr(folder.size() + 1));
            return Result<std::vector<std::string>>(names);
        };
        environment.read_keyring = [](const std::string&) { return swim::Keyring{}; };
        environment.host_name = "host";
        return muster::load(arguments, environment);
    }

    std::map<std::string, ConfigEntry> entries() const {
        const LoadedConfig loaded = load();
        for (const std::string& error : loaded.errors)
            UNSCOPED_INFO(error);
        REQUIRE(loaded.errors.empty());
        std::map<std::string, ConfigEntry> all;
        for (const ConfigEntry& entry : loaded.entries)
            CHECK(all.emplace(entry.key, entry).second);
        return all;
    }
};

}  // namespace

TEST_CASE("effective_config: lists every option with its default") {
    const auto entries = Host{{}, {}, {}}.entries();
    for (const Option& option : all_options()) {
        if (option.value.kind == ValueKind::Pairs)
            continue;
        INFO(option.full_key());
        REQUIRE(entries.contains(option.full_key()));
        CHECK(entries.at(option.full_key()).source == "default");
        CHECK(entries.at(option.full_key()).where.empty());
    }
    CHECK(entries.at("node").value == "host");
    CHECK(entries.at("bind").value == ":7946");
    CHECK(entries.at("swim.probe_interval").value == "1s");
    CHECK(entries.at("cluster.name_conflict_resolution").value == "true");
    CHECK(entries.at("swim.packet_budget").value == "1400");
    CHECK(entries.at("election.timing").value == "standard");
}

TEST_CASE("effective_config: reports the origin that took precedence") {
    Host host;
    host.files = {{"/e/musterd.toml",
                   "# ours\nnode = \"a\"\nlabel = \"of-file\"\nprofile = \"wan\"\n"
                   "[tag]\nrole = \"web\"\nzone = \"1\"\n"},
                  {"/e/conf.d/10-x.toml", "\nlog_level = \"warn\"\n[tag]\nzone = \"2\"\n"}};
    host.variables = {{"MUSTER_LABEL", "of-variable"}, {"STATE_DIRECTORY", "/s"}};
    host.arguments.emplace_back("--bind=127.0.0.1");
    const auto entries = host.entries();
    CHECK(entries.at("node") == ConfigEntry{"node", "a", "file", "/e/musterd.toml:2"});
    CHECK(entries.at("label") ==
          ConfigEntry{"label", "of-variable", "environment", "MUSTER_LABEL"});
    CHECK(entries.at("bind") == ConfigEntry{"bind", "127.0.0.1:7946", "flag", "--bind"});
    CHECK(entries.at("log_level") ==
          ConfigEntry{"log_level", "warn", "file", "/e/conf.d/10-x.toml:2"});
    CHECK(entries.at("tag.role") == ConfigEntry{"tag.role", "web", "file", "/e/musterd.toml:5"});
    CHECK(entries.at("tag.zone") == ConfigEntry{"tag.zone", "2", "file", "/e/conf.d/10-x.toml:3"});
    CHECK(entries.at("data_dir") ==
          ConfigEntry{"data_dir", "/s", "environment", "STATE_DIRECTORY"});
    CHECK(entries.at("swim.probe_interval") ==
          ConfigEntry{"swim.probe_interval", "5s", "profile", "wan"});
}

TEST_CASE("effective_config: lists rings and hooks as written") {
    Host host;
    host.files = {{"/e/musterd.toml",
                   "event_handler = [\"member-join=/bin/a\"]\n"
                   "[[ring]]\nname = \"cache\"\nvnodes = 16\n"
                   "[[hook]]\nname = \"page\"\non = \"conflict\"\nrun = [\"/bin/p\", \"x\"]\n"
                   "environment = { TOKEN = \"hidden-thing\" }\n"}};
    const auto entries = host.entries();
    CHECK(entries.at("event_handler").value == "[\"member-join=/bin/a\"]");
    CHECK(entries.at("ring.cache").value == "vnodes = \"16\"");
    CHECK(entries.at("ring.cache").where == "/e/musterd.toml:2");
    const std::string& page = entries.at("hook.page").value;
    CHECK(page.contains("on = \"conflict\""));
    CHECK(page.contains("run = [\"/bin/p\", \"x\"]"));
    CHECK(page.contains("environment = (secret)"));
    CHECK(!page.contains("hidden-thing"));
}

TEST_CASE("effective_config: redacts secrets completely") {
    Host host;
    host.files = {{"/e/musterd.toml",
                   "encrypt_key = \"AAECAwQFBgcICQoLDA0ODw==\"\nrpc_auth = \"the-token\"\n"
                   "rpc_addr = \"127.0.0.1:1\"\n"}};
    const auto entries = host.entries();
    CHECK(entries.at("encrypt_key").value == "(secret)");
    CHECK(entries.at("rpc_auth").value == "(secret)");
    for (const auto& [key, entry] : entries) {
        CHECK(!entry.value.contains("the-token"));
        CHECK(!entry.value.contains("AAECAw"));
    }
}

TEST_CASE("load: reads conf.d in order after the main file") {
    Host host;
    host.files = {
        {"/e/musterd.toml",
         "join = [\"a\"]\nnode = \"n\"\n[[hook]]\nname = \"one\"\non = "
         "\"conflict\"\nshell = \"x\"\n"},
        {"/e/conf.d/10.toml",
         "join = [\"b\", \"c\"]\n[[hook]]\nname = \"two\"\non = "
         "\"conflict\"\nshell = \"x\"\n"},
        {"/e/conf.d/20.toml", "node = \"m\"\nnod = 1\n"},
    };
    CHECK(
        host.load().errors ==
        std::vector<std::string>{"/e/conf.d/20.toml:2: unknown key 'nod' (did you mean 'node'?)"});
    host.files["/e/conf.d/20.toml"] = "node = \"m\"\n";
    const DaemonConfig s = host.load().config;
    CHECK(s.agent.seeds == std::vector<std::string>{"b", "c"});
    CHECK(s.agent.node.swim.name == "m");
    REQUIRE(s.agent.hooks.size() == 2);
    CHECK(s.agent.hooks[1].name == "two");
    host.files["/e/conf.d/20.toml"] =
        "[[hook]]\nname = \"one\"\non = \"conflict\"\nshell = \"x\"\n";
    CHECK(host.load().errors ==
          std::vector<std::string>{"/e/conf.d/20.toml:2: hook 'one': name: duplicate name (first "
                                   "defined at /e/musterd.toml:3)"});
}

TEST_CASE("changes_needing_restart: reports only changed keys, including in conf.d") {
    Host host;
    host.files = {{"/e/musterd.toml", "node = \"n\"\njoin = [\"a\"]\n"},
                  {"/e/conf.d/10.toml", "label = \"a\"\n"}};
    const LoadedConfig before = host.load();
    CHECK(changes_needing_restart(before, host.load()).empty());
    host.files["/e/musterd.toml"] = "node = \"n\"\njoin = [\"b\"]\n";
    CHECK(changes_needing_restart(before, host.load()) == std::vector<std::string>{"join"});
    host.files["/e/conf.d/20.toml"] = "label = \"b\"\n";
    CHECK(changes_needing_restart(before, host.load()) ==
          std::vector<std::string>{"join", "label"});
    // A reload applies these without a restart.
    host.files = {{"/e/musterd.toml", "node = \"n\"\njoin = [\"a\"]\n[tag]\na = \"2\"\n"},
                  {"/e/conf.d/10.toml", "label = \"a\"\nlog_level = \"warn\"\n"}};
    CHECK(changes_needing_restart(before, host.load()).empty());
}

TEST_CASE("load: skips conf.d if the configuration comes from stdin") {
    CHECK(conf_d_directory("/etc/muster/musterd.toml") == "/etc/muster/conf.d");
    CHECK(conf_d_directory("musterd.toml") == "conf.d");
    Host host;
    host.files = {{"-", "node = \"n\"\n"}, {"conf.d/1.toml", "node = \"m\"\n"}};
    host.arguments = {"--config=-"};
    CHECK(host.load().config.agent.node.swim.name == "n");
    CHECK(host.load().config_file == "-");
}
