#include "agent/frontends/http/metrics.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <set>
#include <sstream>

#include "agent/features/diagnostics/loop_lag.h"
#include "agent/frontends/http/metrics_text.h"

using namespace muster;
using namespace muster::http;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;

namespace {

MetricsInput sample_input() {
    MetricsInput measured;
    measured.stats.index = 41;
    measured.stats.sections = {
        {"agent", {{"name", "n1"}, {"uptime", "1h2m"}, {"log_lines_dropped", "3"}}},
        {"runtime", {{"version", "muster 0.1.0"}}},
        {"serf", {{"health_score", "2"}, {"intent_queue", "1"}}},
        {"members",
         {{"alive", "5"}, {"failed", "1"}, {"suspect", "0"}, {"leaving", "0"}, {"left", "2"}}},
        {"probing",
         {{"probes", "13"},
          {"probes_direct", "6"},
          {"probes_relayed", "2"},
          {"probes_tcp", "1"},
          {"probes_failed", "4"},
          {"probes_forgiven", "0"},
          {"refutations", "1"},
          {"stalls", "0"}}},
        {"round_trips",
         {{"count", "6"},
          {"sum_us", "12500"},
          {"up_to_100_us", "1"},
          {"up_to_2500_us", "3"},
          {"up_to_5000_us", "1"},
          {"later", "1"}}},
        {"changes",
         {{"member_failed", "3"}, {"returned", "2"}, {"flapped", "1"}, {"failures_refuted", "1"}}},
        {"messages", {{"received_ping", "21"}, {"sent_indirect-ping_bytes", "900"}}},
        {"repair", {{"repairs", "5"}, {"fallbacks", "1"}}},
        {"view", {{"fingerprint", "ffff000000000010"}}},
        {"ring_members", {{"default", "5"}, {"web", "2"}}},
        {"ring_changes", {{"default", "9"}, {"web", "0"}}},
        {"ring_fingerprints", {{"default", "abcdffffffffffff"}, {"web", "0000000000000001"}}},
        {"rejected", {{"decode", "0"}, {"decrypt", "9"}}},
        {"api", {{"connections", "2"}, {"refused_permission", "8"}}},
        {"loop",
         {{"turns", "12"},
          {"sum_us", "2500000"},
          {"up_to_1_ms", "8"},
          {"up_to_2_ms", "1"},
          {"up_to_5000_ms", "2"}}},
        {"journal", {{"state", "ok"}, {"recorded", "77"}, {"bytes", "61440"}}},
        {"store", {{"state", "cannot write: full"}}},
    };
    measured.leader.mode.text = "quorum";
    measured.stats.sections["streams"]["sent_push-pull_bytes"] = "7700";
    measured.leader.leader = "n2";
    measured.leader.term = 7;
    measured.leader.needed = 2;
    measured.leader.reachable = 3;
    measured.leader.voters.resize(3);
    api::HookInfo hook;
    hook.name = "pa\"ge\n\\";
    hook.done = 4;
    hook.given_up = 3;
    hook.dead = 1;  // the others were replayed
    hook.breaker = "open";
    hook.oldest_ms = 1500;
    measured.hooks.push_back(hook);
    return measured;
}

std::vector<std::string> lines(const std::string& text) {
    std::vector<std::string> all;
    std::istringstream in(text);
    for (std::string line; std::getline(in, line);)
        all.push_back(line);
    return all;
}

}  // namespace

TEST_CASE("metrics: the agent's statistics follow Prometheus's conventions") {
    const std::string text = metrics(sample_input());
    for (const char* const line :
         {R"(muster_build_info{version="0.1.0"} 1)",
          "muster_uptime_seconds 3720",
          R"(muster_members{status="alive"} 5)",
          R"(muster_members{status="left"} 2)",
          R"(muster_probes_total{outcome="answered",path="direct"} 6)",
          R"(muster_probes_total{outcome="answered",path="relayed"} 2)",
          R"(muster_probes_total{outcome="answered",path="tcp"} 1)",
          R"(muster_probes_total{outcome="failed",path="all"} 4)",
          R"(muster_probes_total{outcome="forgiven",path="all"} 0)",
          R"(muster_probe_round_trip_seconds_bucket{le="0.0001"} 1)",
          R"(muster_probe_round_trip_seconds_bucket{le="0.0025"} 4)",
          R"(muster_probe_round_trip_seconds_bucket{le="2.5"} 5)",
          R"(muster_probe_round_trip_seconds_bucket{le="+Inf"} 6)",
          "muster_probe_round_trip_seconds_sum 0.0125",
          "muster_probe_round_trip_seconds_count 6",
          R"(muster_member_changes_total{change="failed"} 3)",
          "muster_members_returned_total 2",
          "muster_members_flapped_total 1",
          "muster_failures_refuted_total 1",
          R"(muster_messages_total{direction="in",kind="ping"} 21)",
          R"(muster_message_bytes_total{direction="out",kind="indirect-ping"} 900)",
          R"(muster_stream_bytes_total{direction="out",kind="push-pull"} 7700)",
          "muster_view_fingerprint 16",
          R"(muster_ring_members{ring="default"} 5)",
          R"(muster_ring_changes_total{ring="web"} 0)",
          R"(muster_ring_fingerprint{ring="default"} 281474976710655)",
          R"(muster_ring_fingerprint{ring="web"} 1)",
          "muster_journal_size_bytes 61440",
          "muster_health_score 2",
          "muster_view_index 41",
          "muster_repairs_total 5",
          "muster_repair_fallbacks_total 1",
          R"(muster_rejected_total{reason="decrypt"} 9)",
          R"(muster_api_refused_total{reason="permission"} 8)",
          R"(muster_loop_lag_seconds_bucket{le="0.001"} 8)",
          R"(muster_loop_lag_seconds_bucket{le="0.002"} 9)",
          R"(muster_loop_lag_seconds_bucket{le="1"} 9)",
          R"(muster_loop_lag_seconds_bucket{le="5"} 11)",
          R"(muster_loop_lag_seconds_bucket{le="+Inf"} 12)",
          "muster_loop_lag_seconds_sum 2.5",
          "muster_loop_lag_seconds_count 12",
          "muster_leader_known 1",
          "muster_leader_self 0",
          "muster_leader_term 7",
          "muster_quorum 1",
          R"(muster_voters{kind="reachable"} 3)",
          R"(muster_writable{file="journal"} 1)",
          R"(muster_writable{file="state"} 0)",
          R"(muster_hook_runs_total{hook="pa\"ge\n\\",outcome="done"} 4)",
          R"(muster_hook_events_total{hook="pa\"ge\n\\",fate="dead"} 3)",
          R"(muster_hook_dead_letters{hook="pa\"ge\n\\"} 1)",
          R"(muster_hook_stopped{hook="pa\"ge\n\\"} 1)",
          R"(muster_hook_oldest_seconds{hook="pa\"ge\n\\"} 1.5)",
          R"(muster_queue_messages{queue="intents"} 1)"}) {
        const auto all = lines(text);
        INFO(line);
        CHECK(std::ranges::contains(all, line));
    }
}

TEST_CASE("metrics: the loop lag histogram has the same buckets as LoopLag") {
    MetricsInput measured = sample_input();
    for (const Duration bound : diagnostics::LoopLag::bounds) {
        const auto ms = bound / std::chrono::milliseconds(1);
        measured.stats.sections["loop"]["up_to_" + std::to_string(ms) + "_ms"] = "1";
    }
    std::vector<std::string> buckets;
    for (const std::string& line : lines(metrics(measured)))
        if (line.starts_with("muster_loop_lag_seconds_bucket"))
            buckets.push_back(line);
    REQUIRE(buckets.size() == diagnostics::LoopLag::bounds.size() + 1);
    CHECK_THAT(buckets[buckets.size() - 2],
               EndsWith(" " + std::to_string(diagnostics::LoopLag::bounds.size())));
}

TEST_CASE("metrics: each family appears once, with HELP and TYPE before its samples") {
    std::set<std::string> families;
    std::string current;
    for (const std::string& line : lines(metrics(sample_input()))) {
        std::istringstream in(line);
        std::string mark, what, name;
        if (line.starts_with("# HELP ")) {
            in >> mark >> what >> name;
            INFO(name);
            CHECK(families.insert(name).second);
            current = name;
        } else if (line.starts_with("# TYPE ")) {
            in >> mark >> what >> name >> what;
            CHECK(name == current);
            CHECK((what == "counter") == name.ends_with("_total"));
        } else {
            CHECK(line.starts_with(current));
        }
    }
    CHECK(families.size() > 25);
}

TEST_CASE("metrics: voter, hook and state file metrics are omitted when unused") {
    MetricsInput measured = sample_input();
    measured.leader = {};
    measured.leader.mode.text = "view";
    measured.hooks.clear();
    measured.stats.sections["store"]["state"] = "ephemeral";
    const std::string text = metrics(measured);
    CHECK_THAT(text, Contains("muster_leader_known 0\n"));
    CHECK_THAT(text, !Contains("muster_quorum"));
    CHECK_THAT(text, !Contains("muster_hook"));
    CHECK_THAT(text, !Contains(R"(file="state")"));
    // With elections off, the metrics must not report a missing leader.
    measured.leader.mode.text = "off";
    CHECK_THAT(metrics(measured), !Contains("muster_leader_known"));
}

TEST_CASE("metrics: label values are escaped and made valid UTF-8") {
    MetricsText out;
    out.family("f", MetricsText::Type::Gauge, "help");
    out.sample(1.5, {{"a", "\xff\"\\\n"}, {"b", ""}});
    out.sample("3", {}, "_sum");
    CHECK(out.text() ==
          "# HELP f help\n# TYPE f gauge\n"
          "f{a=\"\xef\xbf\xbd\\\"\\\\\\n\",b=\"\"} 1.5\nf_sum 3\n");
}
