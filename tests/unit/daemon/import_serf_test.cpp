// What becomes of the JSON configuration of a Serf agent.
#include "daemon/config/import_serf.h"

#include <catch2/catch.hpp>

#include "daemon/config/load.h"
#include "tests/support/keys.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

ImportResult imported(std::vector<std::string> texts, const std::string& tags_file = "") {
    std::vector<SerfFile> files;
    files.reserve(texts.size());
    for (std::string& text : texts)
        files.push_back({std::to_string(files.size() + 1) + ".json", std::move(text)});
    return import_serf(files, [&](const std::string& path) -> Result<std::string> {
        if (path != "/tags" || tags_file.empty())
            return Error{"cannot read " + path};
        return tags_file;
    });
}

// As musterd takes it.
Settings settings_of(const ImportResult& made) {
    for (const std::string& error : made.errors)
        UNSCOPED_INFO(error);
    REQUIRE(made.errors.empty());
    Environment surroundings;
    surroundings.variable = [](const char*) { return nullptr; };
    surroundings.read_file = [&](const std::string&) { return Result<std::string>(made.toml); };
    surroundings.read_keyring = [](const std::string&) { return swim::Keyring{}; };
    surroundings.host_name = "host";
    const LoadedConfig loaded = load({"--config=m"}, surroundings);
    UNSCOPED_INFO(made.toml);
    for (const std::string& error : loaded.errors)
        UNSCOPED_INFO(error);
    REQUIRE(loaded.errors.empty());
    return loaded.settings;
}

bool has_note(const ImportResult& made, std::string_view beginning) {
    return std::any_of(made.notes.begin(), made.notes.end(),
                       [&](const std::string& note) { return note.starts_with(beginning); });
}

}  // namespace

TEST_CASE("each key of Serf's that has an equivalent becomes it") {
    const Settings s = settings_of(imported({R"({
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

TEST_CASE("the keyring becomes one that the service can replace") {
    const ImportResult made = imported({R"({"keyring_file": "/etc/serf/keys"})"});
    CHECK(settings_of(made).agent.keyring_file == "/var/lib/muster/keyring");
    CHECK(has_note(made,
                   "keyring_file: copy it to where musterd.service can update it: install -D "
                   "-m 600 -o muster /etc/serf/keys /var/lib/muster/keyring"));
}

TEST_CASE("what has no equivalent is said, with what to do instead") {
    const std::string key =
        GENERATE(R"("interface": "eth0")", R"("retry_max_attempts": 3)", R"("profile_path": "/p")",
                 R"("snapshot_path": "/s")", R"("reconnect_interval": "3s")", R"("discover": "d")",
                 R"("skip_leave_on_interrupt": true)", R"("replay_on_join": true)",
                 R"("disable_coordinates": true)", R"("validate_node_names": true)",
                 R"("mdns": {"interface": "eth0", "disable_ipv4": true})", R"("protocol": 4)",
                 R"("enable_syslog": true)", R"("syslog_facility": "LOCAL1")",
                 R"("statsite_addr": "h:1")", R"("statsd_addr": "h:2")");
    const ImportResult made = imported({"{" + key + "}"});
    settings_of(made);
    const std::string name = key.substr(1, key.find('"', 1) - 1);
    CHECK(has_note(made, name + ": "));
    CHECK(made.toml.find(name) == std::string::npos);
}

TEST_CASE("several files are put together as Serf's agent does it") {
    const Settings s = settings_of(imported(
        {R"({"node_name": "a", "tags": {"x": "1", "y": "1"}, "retry_join": ["h1"], "profile": "wan"})",
         R"({"Node_Name": "b", "tags": {"y": "2"}, "retry_join": ["h2"], "profile": ""})"}));
    CHECK(s.agent.node.swim.name == "b");
    CHECK(s.agent.node.tags == cluster::Tags{{"x", "1"}, {"y", "2"}});
    CHECK(s.agent.seeds == std::vector<std::string>{"h1", "h2"});
    CHECK(s.profile == swim::Profile::Wan);
}

TEST_CASE("the role stands above the tag of that name") {
    CHECK(settings_of(imported({R"({"role": "db", "tags": {"role": "web"}})"})).agent.node.tags ==
          cluster::Tags{{"role", "db"}});
}

TEST_CASE("the file of tags is read, if it can be") {
    CHECK(
        settings_of(imported({R"({"tags_file": "/tags"})"}, R"({"zone": "z"})")).agent.node.tags ==
        cluster::Tags{{"zone", "z"}});
    const ImportResult made = imported({R"({"tags_file": "/other"})"});
    settings_of(made);
    CHECK(has_note(made, "tags_file: cannot read /other; its tags were not imported"));
}

TEST_CASE("what Serf serves or does unless it is told otherwise is said") {
    const ImportResult made = imported({"{}"});
    settings_of(made);
    CHECK(has_note(made, "rpc_addr: by default, Serf serves RPC on 127.0.0.1:7373"));
    CHECK(has_note(made, "leave_on_terminate: by default, musterd leaves the cluster on SIGTERM"));
    CHECK_FALSE(has_note(imported({R"({"leave_on_terminate": true})"}), "leave_on_terminate"));
    CHECK(has_note(made, "join: no seeds are configured"));
    CHECK(has_note(imported({R"({"leave_on_terminate": false})"}),
                   "leave_on_terminate: Serf still leaves the cluster on SIGINT"));
    CHECK(has_note(imported({R"({"event_handlers": ["x"]})"}), "event_handlers: musterd.service"));
    // A token alone is one for the usual address.
    CHECK(settings_of(imported({R"({"rpc_auth": "t"})"})).agent.api.rpc->to_string() ==
          "127.0.0.1:7373");
}

TEST_CASE("an agent that is told not to leave does not") {
    const ImportResult made =
        imported({R"({"leave_on_terminate": false, "skip_leave_on_interrupt": true})"});
    CHECK_FALSE(settings_of(made).service.leave_on_shutdown);
    CHECK_FALSE(has_note(made, "leave_on_terminate"));
    CHECK_FALSE(has_note(made, "skip_leave_on_interrupt"));
    // As with Serf, false in a later file takes nothing back.
    CHECK(settings_of(
              imported({R"({"leave_on_terminate": true})", R"({"leave_on_terminate": false})"}))
              .service.leave_on_shutdown);
    CHECK(settings_of(
              imported({R"({"leave_on_terminate": false})", R"({"leave_on_terminate": true})"}))
              .service.leave_on_shutdown);
}

TEST_CASE("what Serf's agent refuses is refused") {
    const auto [text, error] = GENERATE(table<std::string, std::string>({
        {"[]", "1.json: must contain a JSON object"},
        {"{\n\"bind\": \"::1\",\n}",
         "1.json:3: invalid JSON (check for an extra or missing comma)"},
        {"{", "1.json:1: invalid JSON (check for an extra or missing comma)"},
        {R"({"node_nam": "a"})", "1.json: unknown Serf key 'node_nam' (did you mean 'node_name'?)"},
        {R"({"bind": 7})", "1.json: bind must be a string"},
        {R"({"protocol": "4"})", "1.json: protocol must be an integer"},
        {R"({"tags": {"a": 1}})", "1.json: tags must be an object of strings"},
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
