// info, doctor, monitor, version, reload and config.
#include "cli/commands/status.h"
#include "agent/frontends/api/wire/value.h"
#include "swim/base/build_commit.h"
#include "tests/unit/api/vectors.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;
using Catch::Matchers::StartsWith;

namespace {

// Decodes an object that a real Serf agent sent.
template <class Reply>
Reply from_serf(const char* conversation, std::size_t position) {
    const Result<api::Value> value =
        api::parse_msgpack(api::captured(conversation).server.at(position), {});
    REQUIRE(value);
    Result<Reply> reply = api::decode<Reply>(*value, conversation);
    REQUIRE(reply);
    return *std::move(reply);
}

}  // namespace

TEST_CASE("info: the summary has one row for each subject") {
    api::StatsReply stats{
        .index = 7,
        .sections = {{"address", {{"advertise", "10.0.0.1:7946"}}},
                     {"agent", {{"commit", "0123456789ab"}, {"name", "n1"}, {"uptime", "1h5s"}}},
                     {"journal", {{"state", "ok"}}},
                     {"life", {{"drained", "true"}}},
                     {"members", {{"alive", "5"}, {"failed", "1"}, {"left", "0"}}},
                     {"rejected", {{"crc", "0"}, {"decrypt", "2"}, {"label", "9"}}},
                     {"ring_members", {{"cache", "1"}, {"default", "5"}}},
                     {"runtime", {{"version", "muster 0.1.0"}}},
                     {"serf", {{"health_score", "0"}, {"encrypted", "true"}}},
                     {"store", {{"path", "/var/lib/muster"}, {"state", "ok"}}}}};
    CHECK(info_summary(stats, "n2 (unfenced)", "none") ==
          "node              n1 (drained)\n"
          "version           muster 0.1.0\n"
          "commit            0123456789ab\n"
          "address           10.0.0.1:7946\n"
          "uptime            1h5s\n"
          "members           5 alive, 1 failed\n"
          "leader            n2 (unfenced)\n"
          "rings             cache (1 member), default (5 members)\n"
          "encryption        on\n"
          "storage           /var/lib/muster (ok)\n"
          "hooks             none\n"
          "health score      0 (0 is best)\n"
          "rejected packets  decrypt: 2, label: 9\n");
    stats.sections["store"]["state"] = "disk full";
    stats.sections["journal"]["state"] = "I/O\nerror";
    CHECK_THAT(info_summary(stats, "", ""),
               Contains("/var/lib/muster (disk full); journal: I/O\\x0aerror\n"));
    stats.sections["store"] = {{"state", "ephemeral"}};
    stats.sections["rejected"] = {{"crc", "0"}};
    CHECK_THAT(info_summary(stats, "", ""),
               Contains("  ephemeral (no state") && EndsWith("rejected packets  none\n"));
}

TEST_CASE("info: describes the leader and the hooks in one row each") {
    CHECK(info_leader({.mode = api::LeaderMode::Quorum, .reason = "no quorum"}) ==
          "none: no quorum");
    CHECK(info_leader({.mode = api::LeaderMode::View, .leader = "n2"}) == "n2 (unfenced)");
    CHECK(info_leader({.mode = api::LeaderMode::Quorum,
                       .leader = "n2",
                       .term = 7,
                       .reachable = 2,
                       .voters = std::vector<api::LeaderReply::Voter>(3)}) ==
          "n2 (term 7, 2 of 3 voters reachable)");
    CHECK(info_hooks({}) == "none");
    CHECK(info_hooks({.hooks = {{.waiting = 2}, {.waiting = 1, .dead = 1}}}) ==
          "2 configured, 3 events pending, 1 dead letter");
}

TEST_CASE("info --all: sorts histogram buckets numerically") {
    api::StatsReply stats;
    stats.sections["loop"] = {{"later", "4"},      {"turns", "9"},       {"up_to_1000_ms", "3"},
                              {"up_to_1_ms", "0"}, {"up_to_20_ms", "2"}, {"up_to_5_ms", "1"},
                              {"worst_ms", "8"}};
    CHECK(info_sections(stats) ==
          "\nloop:\n"
          "  turns          9\n"
          "  worst_ms       8\n"
          "  up_to_1_ms     0\n"
          "  up_to_5_ms     1\n"
          "  up_to_20_ms    2\n"
          "  up_to_1000_ms  3\n"
          "  later          4\n");
}

TEST_CASE("info: JSON has the counts as numbers") {
    const api::StatsReply stats{
        .index = 7,
        .warnings = {{"beware"}},
        .sections = {{"agent", {{"name", "5"}}},
                     {"members", {{"alive", "5"}, {"failed", "1"}, {"left", "0"}}},
                     {"rejected", {{"decode", "2"}}},
                     {"runtime", {{"version", "0.1.0"}}},
                     {"serf", {{"health_score", "0"}, {"encrypted", "false"}}},
                     {"tags", {{"role", "7"}}}}};
    CHECK(api::to_json(stats) ==
          "{\"node\":\"5\",\"version\":\"0.1.0\",\"index\":7,"
          "\"members\":{\"alive\":5,\"failed\":1,\"left\":0},\"rejected\":{\"decode\":2},"
          "\"health\":0,\"warnings\":[\"beware\"],\"agent\":{\"name\":\"5\"},"
          "\"runtime\":{\"version\":\"0.1.0\"},"
          "\"serf\":{\"encrypted\":\"false\",\"health_score\":0},\"tags\":{\"role\":\"7\"}}\n");
    CHECK_THAT(info_summary(stats, "", ""), EndsWith("decode: 2\n\nwarning: beware\n"));
    CHECK_THAT(info_sections(stats), StartsWith("\nagent:\n  name  5\n"));
}

TEST_CASE("info: JSON keeps a fingerprint or a name of only digits as text") {
    api::StatsReply stats;
    stats.sections = {{"hosts", {{"absent", "7"}, {"key", "12345678"}, {"key_changes", "1"}}},
                      {"kv", {{"root", "1234"}}}};
    CHECK_THAT(api::to_json(stats),
               Contains(R"({"absent":"7","key":"12345678","key_changes":1})") &&
                   Contains(R"({"root":"1234"})"));
}

TEST_CASE("info --all: message counts and round trips are only in JSON") {
    api::StatsReply stats;
    stats.sections = {{"messages", {{"received_ping", "21"}}},
                      {"ring_fingerprints", {{"default", "1234567890123456"}}},
                      {"round_trips", {{"up_to_100_us", "3"}}}};
    CHECK_THAT(info_sections(stats),
               !Contains("messages") && !Contains("round_trips") && Contains("1234567890123456"));
    // A fingerprint stays text even if it has only digits.
    CHECK_THAT(api::to_json(stats),
               Contains("\"messages\":{\"received_ping\":21}") &&
                   Contains("\"ring_fingerprints\":{\"default\":\"1234567890123456\"}") &&
                   Contains("\"round_trips\":{\"up_to_100_us\":3}"));
}

TEST_CASE("info: shows what a Serf agent reports") {
    const auto stats = from_serf<api::StatsReply>("stats", 1);
    const std::string json = api::to_json(stats);
    CHECK_THAT(json, StartsWith("{\"node\":\"node-a\",\"version\":\"go1.19.8\",\"index\":null,"
                                "\"members\":{\"alive\":3,\"failed\":0,\"left\":0},"
                                "\"rejected\":null,\"health\":0,\"warnings\":[],"));
    CHECK(api::parse_json(json, {}));
    CHECK(info_summary(stats, "", "") ==
          "node          node-a\n"
          "version       Serf agent (go1.19.8)\n"
          "members       3 alive\n"
          "encryption    on\n"
          "health score  0 (0 is best)\n");
}

TEST_CASE("monitor: a record from musterd or Serf is one line") {
    const api::LogLine ours{.text = "a\nb", .level = "warn", .wall_ns = 0, .lost = std::nullopt};
    CHECK(log_text(ours) == "1970-01-01T00:00:00.000Z warn a\\x0ab\n");
    CHECK(log_json(ours) ==
          "{\"time\":\"1970-01-01T00:00:00.000Z\",\"level\":\"warn\",\"text\":\"a\\nb\"}\n");
    const auto serf = from_serf<api::LogLine>("monitor_twice", 3);
    CHECK_THAT(log_text(serf), StartsWith("2026/11/22 00:50:55 [ERR] agent.ipc: Failed"));
    CHECK_THAT(log_json(serf),
               StartsWith("{\"time\":null,\"level\":\"err\",\"text\":\"agent.ipc: Failed"));
    const api::LogLine bare{
        .text = "no mark", .level = std::nullopt, .wall_ns = std::nullopt, .lost = std::nullopt};
    CHECK(log_json(bare) == "{\"time\":null,\"level\":null,\"text\":\"no mark\"}\n");
    const api::LogLine lost{.text = "", .level = std::nullopt, .wall_ns = std::nullopt, .lost = 3};
    CHECK(log_text(lost) == "(3 log records were lost: they came faster than they were read)\n");
    CHECK_THAT(log_json(lost), Contains("\"lost\":3"));
}

TEST_CASE("info: a malformed reply is an error that names the field") {
    const Result<api::Value> body = api::parse_json(R"({"serf":{"members":3}})", {});
    CHECK_THAT(commands::stats.decode_reply(*body).error().text,
               StartsWith("stats reply: field serf: expected a map") && EndsWith("a number"));
}

TEST_CASE("info: --all adds the sections to the text and leaves the JSON alone") {
    Agent agent;
    agent.backend.sections = {{"agent", {{"name", "n1"}}}, {"members", {{"alive", "2"}}}};
    agent.backend.warning_texts = {"the clock was set back"};
    agent.start();
    const std::string summary = muster_at(agent, {"info"}).output;
    CHECK_THAT(summary, StartsWith("node     n1\n") && Contains("\nleader   none") &&
                            Contains("\nhooks    none\n") && !Contains("agent:\n") &&
                            EndsWith("\nwarning: the clock was set back\n"));
    CHECK_THAT(muster_at(agent, {"info", "--all"}).output, StartsWith(summary + "\nagent:\n"));
    CHECK(muster_at(agent, {"info", "--all", "--format=json"}).output ==
          muster_at(agent, {"info", "--format=json"}).output);
    CHECK_THAT(muster_at(agent, {"info", "--format", "json"}).output,
               StartsWith("{\"node\":\"n1\","));
}

TEST_CASE("monitor: prints the records of the chosen level and above") {
    Agent agent;
    agent.backend.kept_log = {
        {LogLevel::Info, 0, "hello"}, {LogLevel::Debug, 0, "no"}, {LogLevel::Err, 0, "bad"}};
    agent.start();
    RecordingTerminal terminal;
    terminal.fails_at = 1;
    const std::string path = agent.config.path;
    run({"monitor"}, {.muster_api = path.c_str()}, terminal);
    CHECK(terminal.output == "1970-01-01T00:00:00.000Z info hello\n");
    terminal.fails_at = 2;
    run({"monitor", "--log-level", "ERROR"}, {.muster_api = path.c_str()}, terminal);
    CHECK_THAT(terminal.output, EndsWith("hello\n1970-01-01T00:00:00.000Z err bad\n"));
    CHECK(muster_at(agent, {"monitor", "--log-level", "loud"}).status == ExitStatus::Usage);
}

TEST_CASE("monitor: warns only if the agent's log_level hides requested lines") {
    const auto [logged, requested, warns] = GENERATE(table<std::string, std::string, bool>({
        {"info", "debug", true},
        {"error", "warn", true},
        {"info", "info", false},
        {"debug", "info", false},
        {"error", "error", false},
    }));
    Agent agent;
    agent.backend.fake_hooks.entries = {{"log_level", logged, "default", ""}};
    agent.backend.kept_log = {{LogLevel::Err, 0, "bad"}};
    agent.start();
    RecordingTerminal terminal;
    terminal.fails_at = 1;
    const std::string path = agent.config.path;
    run({"monitor", "--log-level", requested}, {.muster_api = path.c_str()}, terminal);
    CHECK_THAT(terminal.output, EndsWith("err bad\n"));
    CHECK((terminal.errors.contains("log_level is " + logged)) == warns);
}

TEST_CASE("version: prints the version without an agent") {
    RecordingTerminal terminal;
    CHECK(run({"version"}, {}, terminal) == ExitStatus::Done);
    CHECK(terminal.output == "muster " MUSTER_VERSION "\n");
    const std::string commit = build_commit();
    CHECK(terminal.errors == (commit.empty() ? "" : "commit " + commit + "\n"));

    RecordingTerminal json;
    CHECK(run({"version", "--format=json"}, {}, json) == ExitStatus::Done);
    CHECK(json.output == "{\"version\":\"" MUSTER_VERSION "\",\"commit\":" +
                             (commit.empty() ? "null" : '"' + commit + '"') + "}\n");
    CHECK(json.errors.empty());
}

TEST_CASE("reload: lists what was applied and what needs a restart") {
    Agent agent;
    api::FakeHooks& hooks = agent.backend.fake_hooks;
    SECTION("the configuration is valid") {
        hooks.reloaded = api::ReloadReply{{"hook page is new"}, {"bind"}};
        agent.start();
        const Outcome text = muster_at(agent, {"reload"});
        CHECK(text.status == ExitStatus::Done);
        CHECK(text.output == "applied: hook page is new\nneeds a restart: bind\n");
        CHECK(muster_at(agent, {"reload", "--format=json"}).output ==
              "{\"changed\":[\"hook page is new\"],\"needs_restart\":[\"bind\"]}\n");
    }
    SECTION("nothing has changed") {
        agent.start();
        CHECK(muster_at(agent, {"reload"}).output == "no changes applied\n");
        CHECK(muster_at(agent, {"reload", "--format=json"}).output ==
              "{\"changed\":[],\"needs_restart\":[]}\n");
    }
    SECTION("all changes need a restart") {
        hooks.reloaded = api::ReloadReply{.needs_restart = {"bind"}};
        agent.start();
        CHECK(muster_at(agent, {"reload"}).output == "no changes applied\nneeds a restart: bind\n");
    }
    SECTION("the configuration is invalid") {
        hooks.reloaded = Error{"m.toml:3: retries: expected 0 to 100"};
        agent.start();
        const Outcome wrong = muster_at(agent, {"reload"});
        CHECK(wrong.status == ExitStatus::Error);
        CHECK(wrong.output.empty());
        CHECK(wrong.errors == "muster: m.toml:3: retries: expected 0 to 100\n");
    }
}

TEST_CASE("config: lists each setting with its source") {
    Agent agent;
    agent.backend.fake_hooks.entries = {{"node", "host", "default", ""},
                                        {"label", "", "default", ""},
                                        {"swim.probe_interval", "5s", "profile", "wan"},
                                        {"bind", "0.0.0.0:7946", "file", "/e/m.toml:3"}};
    agent.start();
    const Outcome text = muster_at(agent, {"config"});
    CHECK(text.status == ExitStatus::Done);
    CHECK(text.output ==
          "KEY                  VALUE         SOURCE\n"
          "node                 host          default\n"
          "label                -             default\n"
          "swim.probe_interval  5s            default for profile wan\n"
          "bind                 0.0.0.0:7946  /e/m.toml:3\n");
    const Outcome json = muster_at(agent, {"config", "--format=json"});
    CHECK_THAT(json.output,
               Contains("{\"key\":\"bind\",\"value\":\"0.0.0.0:7946\",\"source\":\"file\","
                        "\"where\":\"/e/m.toml:3\"}\n"));
}

TEST_CASE("doctor: a healthy agent has no findings") {
    Agent agent;
    agent.start();
    const Outcome text = muster_at(agent, {"doctor"});
    CHECK(text.status == ExitStatus::Done);
    CHECK(text.output == "no problems found\n");
    CHECK(muster_at(agent, {"doctor", "a"}).status == ExitStatus::Usage);
    CHECK(muster_at(agent, {"doctor", "--format=json"}).output == "{\"findings\":[]}\n");
}

TEST_CASE("doctor: prints evidence and remedy, and exits with 4") {
    Agent agent;
    agent.backend.doctor_findings = {{"UDP is \x1b blocked", "nothing came", "open it"},
                                     {"b", "c", "d"}};
    agent.start();
    const Outcome text = muster_at(agent, {"doctor"});
    CHECK(text.status == ExitStatus::No);
    CHECK(text.output ==
          "UDP is \\x1b blocked\n  evidence: nothing came\n  remedy: open it\nb\n  evidence: c\n  "
          "remedy: d\n");
    const Outcome json = muster_at(agent, {"doctor", "--format=json"});
    CHECK(json.status == ExitStatus::No);
    CHECK(json.output ==
          "{\"findings\":[{\"finding\":\"UDP is \\u001b blocked\",\"evidence\":\"nothing came\","
          "\"remedy\":\"open it\"},{\"finding\":\"b\",\"evidence\":\"c\",\"remedy\":\"d\"}]}\n");
}
