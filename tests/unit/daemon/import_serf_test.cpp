// Tests the import of a Serf agent's JSON configuration.
#include "daemon/import/import_serf.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>

#include "daemon/config/load.h"
#include "tests/support/keys.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

using Words = std::vector<std::string>;

// Imports from a host that has `files`. Its only directory is /etc/serf.
ImportResult imported_from(const SerfSources& sources,
                           const std::map<std::string, std::string>& files = {}) {
    const auto read_file = [&](const std::string& path) -> Result<std::string> {
        if (!files.contains(path))
            return Error{"cannot read " + path};
        return files.at(path);
    };
    const auto list = [&](const std::string& path) -> std::optional<Result<Words>> {
        if (path != "/etc/serf")
            return std::nullopt;
        Words names;
        for (const auto& [name, text] : files)
            if (name.starts_with(path))
                names.push_back(name.substr(path.size() + 1));
        return names;
    };
    return import_serf(sources, {read_file, list});
}

ImportResult imported(const Words& texts, const std::string& tags_file = "") {
    SerfSources sources;
    std::map<std::string, std::string> files;
    for (const std::string& text : texts) {
        sources.paths.push_back(std::to_string(files.size() + 1) + ".json");
        files[sources.paths.back()] = text;
    }
    if (!tags_file.empty())
        files["/tags"] = tags_file;
    return imported_from(sources, files);
}

ImportResult imported_flags(const Words& command_line) {
    return imported_from({.command_line = command_line});
}

// Loads the imported configuration as musterd would.
DaemonConfig config_of(const ImportResult& made) {
    for (const std::string& error : made.errors)
        UNSCOPED_INFO(error);
    REQUIRE(made.errors.empty());
    Environment environment;
    environment.variable = [](const char*) { return nullptr; };
    environment.read_file = [&](const std::string&) { return Result<std::string>(made.toml); };
    environment.read_keyring = [](const std::string&) { return swim::Keyring{}; };
    environment.host_name = "host";
    const LoadedConfig loaded = load({"--config=m"}, environment);
    UNSCOPED_INFO(made.toml);
    for (const std::string& error : loaded.errors)
        UNSCOPED_INFO(error);
    REQUIRE(loaded.errors.empty());
    return loaded.config;
}

bool has_note(const ImportResult& made, std::string_view beginning) {
    return std::ranges::any_of(
        made.notes, [&](const std::string& note) { return note.starts_with(beginning); });
}

}  // namespace

TEST_CASE("import_serf: converts every key that has an equivalent") {
    const DaemonConfig s = config_of(imported({R"({
        "node_name": "a1", "bind": "127.0.0.1:9946", "advertise": "10.0.0.9:1",
        "role": "web", "tags": {"zone": "1", "with.dot": "\"x\"\\\u0001"},
        "encrypt_key": "AAECAwQFBgcICQoLDA0ODw==",
        "event_handlers": ["member-join=/bin/true \"x\"", "plain"],
        "start_join": ["h1"], "retry_join": ["h1", "h2:7"], "retry_interval": "10s",
        "log_level": "ERR", "rpc_addr": "127.0.0.1:7", "rpc_auth": "tok", "profile": "wan",
        "reconnect_timeout": "1h30m", "tombstone_timeout": "2h", "broadcast_timeout": "7s",
        "disable_name_resolution": true, "enable_compression": false, "rejoin_after_leave": true,
        "query_size_limit": 2048, "query_response_size_limit": 2049,
        "user_event_size_limit": 600})"}));
    CHECK(s.agent.node.swim.name == "a1");
    CHECK(s.agent.bind.to_string() == "127.0.0.1:9946");
    CHECK(s.agent.advertise->to_string() == "10.0.0.9:1");
    CHECK(s.agent.node.tags ==
          cluster::Tags{{"role", "web"}, {"with.dot", "\"x\"\\\x01"}, {"zone", "1"}});
    CHECK_FALSE(s.agent.keyring.empty());
    CHECK(s.agent.hooks.size() == 2);
    CHECK(s.agent.hooks[0].arguments.back() == "/bin/true \"x\"");
    CHECK(s.agent.seeds == std::vector<std::string>{"h1", "h2:7"});
    CHECK(s.log.level == LogLevel::Err);
    CHECK(s.agent.api.rpc->to_string() == "127.0.0.1:7");
    CHECK(s.agent.api.auth_key == "tok");
    CHECK(s.profile == swim::Profile::Wan);
    CHECK(s.agent.node.cluster.seed_retry_max == 10s);
    CHECK(s.agent.node.cluster.reconnect_timeout == 90min);
    CHECK(s.agent.node.cluster.tombstone_timeout == 2h);
    CHECK(s.agent.node.cluster.broadcast_timeout == 7s);
    CHECK_FALSE(s.agent.node.cluster.name_conflict_resolution);
    CHECK(s.agent.node.cluster.rejoin_after_leave);
    CHECK_FALSE(s.agent.node.swim.compression);
    CHECK(s.agent.node.cluster.query_size_limit == 2048);
    CHECK(s.agent.node.cluster.query_response_size_limit == 2049);
    CHECK(s.agent.node.cluster.user_event_size_limit == 600);
}

TEST_CASE("import_serf: uses a keyring path that the service can write") {
    const ImportResult made = imported({R"({"keyring_file": "/etc/serf/keys"})"});
    CHECK(config_of(made).agent.keyring_file == "/var/lib/muster/keyring");
    CHECK(has_note(made,
                   "keyring_file: copy it to where musterd.service can update it: install -D "
                   "-m 600 -o muster -T /etc/serf/keys /var/lib/muster/keyring"));
}

TEST_CASE("import_serf: a key without an equivalent gets a note with advice") {
    const std::string key = GENERATE(
        R"("retry_max_attempts": 3)", R"("profile_path": "/p")", R"("snapshot_path": "/s")",
        R"("reconnect_interval": "3s")", R"("discover": "a b")",
        R"("skip_leave_on_interrupt": true)", R"("replay_on_join": true)",
        R"("disable_coordinates": true)", R"("validate_node_names": true)",
        R"("mdns": {"interface": "eth0", "disable_ipv4": true})", R"("protocol": 4)",
        R"("enable_syslog": true)", R"("syslog_facility": "LOCAL1")", R"("statsite_addr": "h:1")",
        R"("statsd_addr": "h:2")");
    const ImportResult made = imported({"{" + key + "}"});
    config_of(made);
    const std::string name = key.substr(1, key.find('"', 1) - 1);
    CHECK(has_note(made, name + ": "));
    CHECK(!made.toml.contains(name));
}

TEST_CASE("import_serf: discover is imported and needs no seeds") {
    const ImportResult made = imported({R"({"discover": "Prod"})"});
    CHECK(config_of(made).agent.discover == "Prod");
    CHECK_FALSE(has_note(made, "join: "));
}

TEST_CASE("import_serf: merges several files as Serf does") {
    const DaemonConfig s = config_of(imported(
        {R"({"node_name": "a", "tags": {"x": "1", "y": "1"}, "retry_join": ["h1"], "profile": "wan"})",
         R"({"Node_Name": "b", "tags": {"y": "2"}, "retry_join": ["h2"], "profile": ""})"}));
    CHECK(s.agent.node.swim.name == "b");
    CHECK(s.agent.node.tags == cluster::Tags{{"x", "1"}, {"y", "2"}});
    CHECK(s.agent.seeds == std::vector<std::string>{"h1", "h2"});
    CHECK(s.profile == swim::Profile::Wan);
}

TEST_CASE("import_serf: the role key overrides the role tag") {
    CHECK(config_of(imported({R"({"role": "db", "tags": {"role": "web"}})"})).agent.node.tags ==
          cluster::Tags{{"role", "db"}});
}

TEST_CASE("import_serf: imports the tags file if it is readable") {
    CHECK(config_of(imported({R"({"tags_file": "/tags"})"}, R"({"zone": "z"})")).agent.node.tags ==
          cluster::Tags{{"zone", "z"}});
    const ImportResult made = imported({R"({"tags_file": "/other"})"});
    config_of(made);
    CHECK(has_note(made, "tags_file: cannot read /other; its tags were not imported"));
}

TEST_CASE("import_serf: notes the defaults that differ from Serf's") {
    const ImportResult made = imported({"{}"});
    config_of(made);
    CHECK(has_note(made, "rpc_addr: by default, Serf serves RPC on 127.0.0.1:7373"));
    CHECK(has_note(made, "leave_on_terminate: by default, musterd leaves the cluster on SIGTERM"));
    CHECK_FALSE(has_note(imported({R"({"leave_on_terminate": true})"}), "leave_on_terminate"));
    CHECK(has_note(made, "join: no seeds are configured"));
    CHECK(has_note(imported({R"({"leave_on_terminate": false})"}),
                   "leave_on_terminate: Serf still leaves the cluster on SIGINT"));
    CHECK(has_note(imported({R"({"event_handlers": ["x"]})"}), "event_handlers: musterd.service"));
    // A token without an address implies Serf's default address.
    CHECK(config_of(imported({R"({"rpc_auth": "t"})"})).agent.api.rpc->to_string() ==
          "127.0.0.1:7373");
}

TEST_CASE("import_serf: preserves the choice not to leave on shutdown") {
    const ImportResult made =
        imported({R"({"leave_on_terminate": false, "skip_leave_on_interrupt": true})"});
    CHECK_FALSE(config_of(made).service.leave_on_shutdown);
    CHECK_FALSE(has_note(made, "leave_on_terminate"));
    CHECK_FALSE(has_note(made, "skip_leave_on_interrupt"));
    // As in Serf, false in a later file does not override true.
    CHECK(
        config_of(imported({R"({"leave_on_terminate": true})", R"({"leave_on_terminate": false})"}))
            .service.leave_on_shutdown);
    CHECK(
        config_of(imported({R"({"leave_on_terminate": false})", R"({"leave_on_terminate": true})"}))
            .service.leave_on_shutdown);
}

TEST_CASE("import_serf: rejects files that Serf rejects") {
    const auto [text, error] = GENERATE(table<std::string, std::string>({
        {"[]", "1.json: must contain a JSON object"},
        {"{\n\"bind\": \"::1\",\n}",
         "1.json:3: invalid JSON (check for an extra or missing comma)"},
        {"{", "1.json:1: invalid JSON (check for an extra or missing comma)"},
        {R"({"tags_file": "//a#b",})",
         "1.json:1: invalid JSON (check for an extra or missing comma)"},
        {" ", "1.json:1: invalid JSON (the file is empty: remove it, or write {} into it)"},
        {"{\n// a\n}", "1.json:2: invalid JSON (JSON has no comments: remove this one)"},
        {"# a\n{}", "1.json:1: invalid JSON (JSON has no comments: remove this one)"},
        {"{\u00a0}", "1.json:1: invalid JSON (check for a no-break space or a curly quote)"},
        {std::string("\xff\xfe{\0}\0", 6),
         "1.json:1: invalid JSON (the file is in UTF-16 or is not text: save it as UTF-8)"},
        {R"({"node_nam": "a"})", "1.json: unknown Serf key 'node_nam' (did you mean 'node_name'?)"},
        {R"({"bind": 7})", "1.json: bind must be a string"},
        {R"({"protocol": "4"})", "1.json: protocol must be an integer"},
        {R"({"tags": {"a": 1}})", "1.json: tags must be an object of strings"},
        {R"({"retry_interval": "5"})",
         "1.json: retry_interval must be a duration such as 30s or 1h30m, got '5'"},
        {R"({"protocol": 1e999})", "1.json: invalid JSON (a number is too large)"},
        {R"({"encrypt_key": "AAAA"})",
         "the imported configuration is invalid: encrypt_key: key size must be 16, 24 or 32 bytes"},
        {R"({"start_join": "h"})", "1.json: start_join must be a list of strings"},
        {R"({"tags": {"a": "1"}, "tags_file": "/tags"})",
         "tags_file: cannot be combined with tags"},
        {R"({"encrypt_key": "AAECAwQFBgcICQoLDA0ODw==", "keyring_file": "/k"})",
         "encrypt_key: cannot be combined with keyring_file"},
    }));
    const ImportResult made = imported({text});
    CHECK(made.errors == std::vector<std::string>{error});
    CHECK(made.toml.empty());
}

TEST_CASE("import_serf: flags override the files, wherever they are on the command line") {
    const DaemonConfig s = config_of(imported_from(
        {{"first.json"},
         {"/usr/bin/serf", "agent", "-node=flag", "--join", "h3", "-tag", "y=flag=1",
          "-config-dir=/etc/serf", "-profile=lan", "-profile=", "-rejoin", "-syslog=false",
          "-disable-compression", "-retry-interval", "1m", "-broadcast-timeout=0s"}},
        {{"first.json", R"({"start_join": ["h0"], "profile": "local", "tags": {"x": "0"}})"},
         {"/etc/serf/10.json", R"({"start_join": ["h1"], "node_name": "file", "profile": "wan"})"},
         {"/etc/serf/20.json",
          R"({"start_join": ["h2"], "tags": {"y": "2"}, "broadcast_timeout": "9s"})"}}));
    CHECK(s.agent.node.swim.name == "flag");
    CHECK(s.agent.seeds == Words{"h0", "h1", "h2", "h3"});
    CHECK(s.agent.node.tags == cluster::Tags{{"x", "0"}, {"y", "flag=1"}});
    CHECK(s.profile == swim::Profile::Wan);
    CHECK(s.agent.node.cluster.rejoin_after_leave);
    CHECK_FALSE(s.agent.node.swim.compression);
    CHECK(s.agent.node.cluster.seed_retry_max == 1min);
    CHECK(s.agent.node.cluster.broadcast_timeout == 9s);
}

TEST_CASE("import_serf: the command line ends at the first word that is not a flag") {
    const ImportResult made = imported_flags({"-rejoin", "true", "-node=ignored"});
    CHECK(config_of(made).agent.node.swim.name == "host");
    CHECK(has_note(made, "command line: Serf stops at the first word that is not a flag"));
    // Words before the first flag are files.
    CHECK(imported_flags({"a.json"}).errors == Words{"cannot read a.json"});
}

TEST_CASE("import_serf: a command line that Serf rejects is an error") {
    const auto [flag, error] = GENERATE(table<std::string, std::string>({
        {"-encrpyt=secret", "unknown Serf flag -encrpyt (did you mean -encrypt?)"},
        {"-node", "-node: requires a value"},
        {"-tag=role", "-tag: must be KEY=VALUE, got 'role'"},
        {"-rejoin=yes", "-rejoin: must be true or false, got 'yes'"},
        {"-retry-max=many", "-retry-max: must be an integer, got 'many'"},
    }));
    CHECK(imported_flags({flag}).errors == Words{error});
}

TEST_CASE("import_serf: addresses keep their meaning and never become wider") {
    const auto [flags, lines] = GENERATE(table<Words, std::string>({
        {{"-iface=eth1"}, "interface = \"eth1\"\n#join"},
        {{"-iface=eth1", "-bind=0.0.0.0:7000"}, "bind = \":7000\"\ninterface = \"eth1\"\n"},
        {{"-iface=eth1", "-bind=10.0.0.1"}, "bind = \"10.0.0.1\"\n#join"},
        {{"-bind=localhost:7946"}, "bind = \"localhost:7946\"\n"},
        {{"-bind=[10.0.0.1]:+7000"}, "bind = \"10.0.0.1:7000\"\n"},
        {{"-bind=[fd00::1%eth0]"}, "bind = \"[fd00::1]:7946\"\n"},
        {{"-bind=10.0.0.1:serf"}, "bind = \"10.0.0.1:7946\"\n"},
        {{"-bind=10.0.0.1:7000", "-advertise=192.0.2.1"}, "advertise = \"192.0.2.1:7946\"\n"},
        {{"-bind=0.0.0.0", "-advertise=[fd00::1]"}, "bind = \":7946\"\nadvertise"},
        {{"-bind=10.0.0.1", "-advertise=[fd00::1]"}, "bind = \"10.0.0.1\"\n#join"},
        {{"-bind=10.0.0.1", "-advertise=0.0.0.0"}, "bind = \"10.0.0.1\"\n#join"},
        {{"-rpc-addr=localhost:7000"}, "rpc_addr = \"localhost:7000\"\n"},
        {{"-rpc-addr=:7000"}, "rpc_addr = \"127.0.0.1:7000\"\n"},
        {{"-rpc-addr=0.0.0.0:7373"}, "rpc_addr = \"127.0.0.1:7373\"\n"},
    }));
    CHECK_THAT(imported_flags(flags).toml, Catch::Matchers::Contains(lines));
    CHECK(has_note(imported_flags({"-rpc-addr=:7000"}), "rpc_addr: changed to 127.0.0.1:7000"));
    CHECK_THAT(imported({R"({"rpc_addr": ":7000", "rpc_auth": "t"})"}).toml,
               Catch::Matchers::Contains("rpc_addr = \":7000\"\n"));
}

TEST_CASE("import_serf: unusual JSON that Serf accepts is read as Serf reads it") {
    const DaemonConfig s = config_of(
        imported({"null", R"({"node_name": "a", "tags": null, "retry_join": null} trailing text)",
                  R"({"node_name": null, "query_size_limit": 2e3, "retry_interval": "10ms",
             "broadcast_timeout": "-1s", "reconnect_timeout": "+1.000000000h500\u00b5s",
             "encrypt_key": "AAECAwQFBgcICQoLDA0ODw==\n", "tags": {"a": null, "b": "\u007f"}})",
                  "{\"tags\": {\"c\": \"\xe9\"}}"}));
    CHECK(s.agent.node.swim.name == "a");
    CHECK(s.agent.node.cluster.query_size_limit == 2000);
    CHECK(s.agent.node.cluster.seed_retry_max == 1s);
    CHECK(s.agent.node.cluster.broadcast_timeout == 1s);
    CHECK(s.agent.node.cluster.reconnect_timeout == 1h + 500us);
    CHECK_FALSE(s.agent.keyring.empty());
    CHECK(s.agent.node.tags == cluster::Tags{{"a", ""}, {"b", "\x7f"}, {"c", "\xef\xbf\xbd"}});
}

TEST_CASE("import_serf: a value that only Serf accepts gives a note and a valid result") {
    const auto [json, note] = GENERATE(table<std::string, std::string>({
        {R"("tags": {"muster": "x"})", "tags: 'muster' was not imported"},
        {R"("tags": {"a=b": "x", "": "y"})", "tags: 'a=b' was not imported"},
        {R"("tags": {"big": ")" + std::string(500, 'x') + "\"}", "tags: 'big' was not imported"},
        {R"("node_name": ")" + std::string(300, 'x') + "\"", "node_name: not imported"},
        {R"("retry_join": ["provider=aws", null])", "retry_join: not imported: 'provider=aws'"},
        {R"("event_handlers": ["user=", null])", "event_handlers: not imported: 'user='"},
        {R"("query_size_limit": 100000)", "query_size_limit: changed from 100000 to 65000"},
        {R"("user_event_size_limit": -1)", "user_event_size_limit: changed from -1 to 64"},
        {R"("tombstone_timeout": "-1s")", "tombstone_timeout: not imported"},
    }));
    const ImportResult made = imported({"{" + json + "}"});
    config_of(made);
    CHECK(has_note(made, note));
}

TEST_CASE("import_serf: tags may be named like options") {
    const DaemonConfig s = config_of(imported_flags({"-tag=expect=3", "-tag=a.b=\"", "-rejoin"}));
    CHECK(s.agent.node.tags == cluster::Tags{{"a.b", "\""}, {"expect", "3"}});
    CHECK(s.election().expect == 0);
}

TEST_CASE("import_serf: the keyring's path is quoted in the suggested command") {
    CHECK_THAT(imported_flags({"-keyring-file=/it's; x"}).notes,
               Catch::Matchers::VectorContains(std::string(
                   "keyring_file: copy it to where musterd.service can update it: "
                   "install -D -m 600 -o muster -T '/it'\\''s; x' /var/lib/muster/keyring")));
}

TEST_CASE("read_flags: import-serf passes the arguments after -- on unparsed") {
    const std::vector<Option> options = all_options();
    const FlagValues flags = read_flags({"import-serf", "a", "--", "--node=a", "-h"}, options);
    CHECK(flags.errors.empty());
    CHECK(flags.values.empty());
    REQUIRE(flags.serf_sources);
    CHECK(flags.serf_sources->paths == Words{"a"});
    CHECK(flags.serf_sources->command_line == Words{"--node=a", "-h"});
    CHECK(read_flags({"import-serf", "a", "-node=a"}, options).errors ==
          Words{"unknown flag -node (put Serf's flags after --)"});
}

TEST_CASE("read_flags: a flag of Serf's or Consul's gets one hint, without its value") {
    const auto [arguments, error] = GENERATE(table<Words, std::string>({
        {{"-join", "10.0.0.1"}, "unknown flag -join (did you mean --join?)"},
        {{"--retry-join=h"},
         "unknown flag --retry-join (use --join, which retries until it succeeds)"},
        {{"--retry-max", "3"},
         "unknown flag --retry-max (musterd retries --join until it succeeds)"},
        {{"--role=web"}, "unknown flag --role (use --tag role=NAME)"},
        {{"--bootstrap-expect=3"}, "unknown flag --bootstrap-expect (use --voter --expect N)"},
        {{"-http-port=80"}, "unknown flag -http-port (use --http-addr)"},
        {{"-encrypt", "secret"},
         "unknown flag -encrypt (use --keyring, or set encrypt_key in the file, or "
         "MUSTER_ENCRYPT_KEY)"},
        {{"agent"}, "unexpected argument 'agent' (musterd is the agent, so omit it)"},
    }));
    CHECK(read_flags(arguments, all_options()).errors == Words{error});
}

TEST_CASE("import_serf: allows unencrypted gossip only if Serf has no key, and says so") {
    const std::string key = test::key_of('a', 32).base64();
    const auto [flag, is_open] =
        GENERATE_COPY(table<std::string, bool>({{"-node=a", true},
                                                {"-encrypt=", true},
                                                {"-encrypt=" + key, false},
                                                {"-keyring-file=/k", false}}));
    const ImportResult made = imported_flags({flag, "-tag=role=web"});
    CHECK(config_of(made).allow_unencrypted == is_open);
    CHECK(has_note(made, "encrypt_key: Serf has no key") == is_open);
}
