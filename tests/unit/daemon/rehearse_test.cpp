// Tests the flags and JSON output of `musterd rehearse`. tests/sim covers the simulation itself.
#include "daemon/rehearse.h"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "agent/sim/scenarios.h"
#include "daemon/config/flags.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

FlagValues flags(const std::vector<std::string>& arguments) {
    static const std::vector<Option> options = all_options();
    return read_flags(arguments, options);
}

sim::Report run(std::size_t nodes, Duration probe_interval = 1s) {
    sim::Rehearsal wanted;
    wanted.nodes = nodes;
    wanted.seed = 7;
    wanted.node.swim.probe_interval = probe_interval;
    return sim::rehearse(*sim::find_scenario("mass-crash"), wanted, [](auto, const auto&) {});
}

}  // namespace

TEST_CASE("rehearse: accepts its own flags and configuration flags") {
    const FlagValues values =
        flags({"rehearse", "--config", "m.toml", "--nodes", "40", "--scenario", "lossy", "--seed=9",
               "--format=json", "--profile", "wan"});
    CHECK(values.errors.empty());
    REQUIRE(values.rehearsal);
    CHECK(values.rehearsal->nodes == 40);
    CHECK(values.rehearsal->scenario == "lossy");
    CHECK(values.rehearsal->seed == 9);
    CHECK(values.rehearsal->json);
    CHECK(values.config == "m.toml");
    REQUIRE(values.values.size() == 1);
    CHECK(values.values[0].option->key == "profile");
}

TEST_CASE("rehearse: its flags are unknown without the command") {
    CHECK_FALSE(flags({"--node", "a"}).rehearsal);
    CHECK_FALSE(flags({"--nodes", "4"}).errors.empty());
}

TEST_CASE("rehearse: rejects invalid flags") {
    const auto arguments =
        GENERATE(values<std::vector<std::string>>({{"rehearse", "--nodes", "many"},
                                                   {"rehearse", "--nodes", "-4"},
                                                   {"rehearse", "--format", "xml"},
                                                   {"rehearse", "--sceanrio", "lossy"},
                                                   {"rehearse", "lossy"}}));
    INFO(arguments[1]);
    CHECK_FALSE(flags(arguments).errors.empty());
}

TEST_CASE("rehearse: rejects an unknown scenario and lists the valid ones") {
    const Result<void> result = validate_rehearsal({.scenario = "earthquake"});
    REQUIRE(!result);
    CHECK(result.error().text.starts_with("unknown scenario 'earthquake'; choose one of:\n  rol"));
    for (const sim::Scenario& scenario : sim::scenarios()) {
        CHECK(result.error().text.contains("\n  " + std::string(scenario.name) + ": "));
        CHECK(validate_rehearsal({.scenario = std::string(scenario.name)}));
    }
    CHECK(
        validate_rehearsal({}).error().text.starts_with("--scenario is required; choose one of:"));
}

TEST_CASE("rehearse: rejects too few or too many members") {
    CHECK(validate_rehearsal({.scenario = "lossy", .nodes = 2}).error().text ==
          "--nodes: must be from 3 to 2000, got 2");
    CHECK_FALSE(validate_rehearsal({.scenario = "lossy", .nodes = 2001}));
    CHECK(validate_rehearsal({.scenario = "lossy", .nodes = 2000}));
    CHECK(validate_rehearsal({.scenario = "lossy", .nodes = 5}, 5));
    CHECK(validate_rehearsal({.scenario = "lossy", .nodes = 4}, 5).error().text ==
          "--nodes: must be at least the number of voters (5), got 4");
}

TEST_CASE("rehearse: the JSON has every figure under its documented name") {
    const sim::Report report = run(10);
    const std::string text = to_json(report, 1234.5);
    CHECK(text.back() == '\n');
    const auto json = nlohmann::json::parse(text);
    CHECK(json["scenario"] == "mass-crash");
    CHECK(json["nodes"] == 10);
    CHECK(json["seed"] == 7);
    CHECK(json["faults"] == nlohmann::json{"2 members are killed at once"});
    CHECK(json["agreed_before"] == true);
    CHECK(json["assembled_s"].get<double>() > 0);
    CHECK(json["detection"]["count"] == 16);
    CHECK(json["first_detection"]["count"] == 2);
    for (const char* key : {"first_ms", "median_ms", "p99_ms", "last_ms"}) {
        CHECK(json["detection"][key].get<double>() > 4000);
        CHECK(json["first_detection"][key].get<double>() <=
              json["detection"]["last_ms"].get<double>());
    }
    CHECK(json["unreported"] == 0);
    CHECK(json["false_positives"] == nlohmann::json{{"healthy", 0}, {"impaired", 0}, {"late", 0}});
    CHECK(json["convergence"]["reached"] == true);
    CHECK(json["convergence"]["time_s"].get<double>() <=
          json["convergence"]["bound_s"].get<double>());
    CHECK(json["convergence"]["divergence"].get<std::string>().empty());
    for (const char* key : {"packets_per_s", "bytes_per_s", "stream_bytes_per_s"}) {
        CHECK(json["traffic"][key]["max"].get<double>() >=
              json["traffic"][key]["mean"].get<double>());
    }
    CHECK(json["simulation"]["events"] == report.events);
    CHECK(json["simulation"]["events_per_second"] == 1234);
    CHECK(json["simulation"]["transcript"].get<std::string>().size() == 16);
    CHECK(json["simulation"]["time_s"].get<double>() >
          json["simulation"]["measured_s"].get<double>());
    CHECK(json["broken"] == nlohmann::json::array());
    CHECK(json["leader"].is_null());
    CHECK(json.size() == 15);
}

TEST_CASE("rehearse: the JSON has leader figures if there are voters") {
    sim::Report report;
    report.leader = {.voters = 3, .changes = 2, .longest = 800ms, .total = 1250ms};
    CHECK(nlohmann::json::parse(to_json(report, 0))["leader"] ==
          nlohmann::json{
              {"voters", 3}, {"changes", 2}, {"without_s", 1.25}, {"without_longest_s", 0.8}});
}

TEST_CASE("rehearse: missing figures are null in the JSON") {
    const auto json = nlohmann::json::parse(to_json(run(5, /*probe_interval=*/0s), 0));
    CHECK(json["detection"]["count"] == 0);
    CHECK(json["detection"]["median_ms"].is_null());
    CHECK(json["convergence"]["reached"] == false);
    CHECK(json["convergence"]["time_s"].is_null());
    CHECK(json["convergence"]["divergence"].get<std::string>().contains("does not run"));
    CHECK(json["unreported"] == 4);
}
