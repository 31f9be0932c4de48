// The results of each rehearsal in a small cluster, and their reproducibility.
#include "agent/sim/scenarios.h"

#include <catch2/catch.hpp>

#include "agent/sim/bounds.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

Report run(std::string_view name, std::size_t nodes, std::uint64_t seed,
           std::vector<std::string>* said = nullptr) {
    const Scenario* scenario = find_scenario(name);
    REQUIRE(scenario != nullptr);
    Rehearsal wanted;
    wanted.nodes = nodes;
    wanted.seed = seed;
    return rehearse(*scenario, wanted, [&](Duration, const std::string& what) {
        if (said != nullptr)
            said->push_back(what);
    });
}

TEST_CASE("Rehearsal: every scenario converges, detects departures and keeps the invariants") {
    for (const Scenario& scenario : scenarios()) {
        const std::size_t nodes = GENERATE(std::size_t{3}, std::size_t{10});
        const Report report = run(scenario.name, nodes, 7);
        INFO(to_text(report));
        CHECK(report.scenario == scenario.name);
        CHECK(report.agreed);
        CHECK(report.converged);
        CHECK(report.convergence <= report.bound);
        CHECK(report.unreported == 0);
        CHECK(report.detection.count > 0);
        CHECK(report.detection.first <= report.detection.median);
        CHECK(report.detection.median <= report.detection.p99);
        CHECK(report.detection.p99 <= report.detection.last);
        CHECK(report.first_detection.first == report.detection.first);
        CHECK(report.traffic.packets.mean > 0);
        CHECK(report.traffic.packets.max >= report.traffic.packets.mean);
        CHECK(report.events > 100);
        CHECK_THAT(report.broken, Catch::Equals(std::vector<std::string>{}));
    }
}

TEST_CASE("Rehearsal: with voters it reports the time without a leader") {
    Rehearsal wanted;
    wanted.nodes = 3;
    wanted.voters = 3;
    // Priority 0 makes one host a witness. The rehearsal must not apply it to all.
    wanted.node.election.emplace().config.priority = 0;
    const auto led = [&](std::string_view name) {
        return rehearse(*find_scenario(name), wanted, [](auto, const auto&) {}).leader;
    };
    // Each leaves once, and hands over if it leads.
    const LeaderTimes restarts = led("rolling-restart");
    CHECK(restarts.voters == 3);
    CHECK(restarts.changes >= 1);
    CHECK(restarts.total < 1s);
    // One member is killed, and for some seeds it is the leader.
    std::size_t changes = 0;
    for (wanted.seed = 1; wanted.seed <= 9; ++wanted.seed) {
        const LeaderTimes crash = led("mass-crash");
        changes += crash.changes;
        CHECK(crash.longest == crash.total);
        CHECK((crash.total > 100ms) == (crash.changes == 1));
    }
    CHECK(changes > 0);
    CHECK(changes < 9);
}

TEST_CASE("Rehearsal: the same seed gives the same report, and another seed a different one") {
    const Report report = run("partition", 9, 3);
    CHECK(to_text(run("partition", 9, 3)) == to_text(report));
    CHECK(run("partition", 9, 4).transcript != report.transcript);
}

TEST_CASE("Rehearsal: when a fifth crash, each survivor reports each once and none falsely") {
    const Report report = run("mass-crash", 15, 1);
    CHECK(report.detection.count == 3 * 12);
    CHECK(report.first_detection.count == 3);
    CHECK(report.false_positives == 0);
    CHECK(report.faults == std::vector<std::string>{"3 members are killed at once"});
    // No suspicion expires before the minimum timeout.
    CHECK(report.detection.first > 4s);
}

TEST_CASE("Rehearsal: failure reports across a partition are not false positives") {
    const Report report = run("partition", 9, 1);
    CHECK(report.detection.count == 2 * 3 * 6);
    CHECK(report.false_positives == 0);
}

TEST_CASE("Rehearsal: a rolling restart is reported, but never as a failure") {
    const Report report = run("rolling-restart", 5, 1);
    CHECK(report.detection.count == 5 * 4);
    CHECK(report.false_positives == 0);
    CHECK(report.late == 0);
}

TEST_CASE("Rehearsal: progress is reported during the run") {
    std::vector<std::string> said;
    run("mass-crash", 5, 1, &said);
    CHECK(said == std::vector<std::string>{"starting 5 members", "converged", "1 member is killed",
                                           "all faults have ended", "converged"});
}

TEST_CASE("Rehearsal: it distinguishes a broken configuration from a working one") {
    Rehearsal wanted;
    wanted.nodes = 6;
    wanted.node.swim.probe_interval = 0s;
    const Report report = rehearse(*find_scenario("mass-crash"), wanted, [](auto, auto&) {});
    CHECK(report.agreed);
    CHECK_FALSE(report.converged);
    CHECK(report.unreported == 5);
    CHECK(report.detection.count == 0);
    CHECK(report.divergence.contains("which does not run"));
    CHECK(to_text(report).contains("NOT within"));
}

TEST_CASE("Rehearsal: an unknown scenario is rejected") {
    CHECK(find_scenario("nonsense") == nullptr);
    CHECK(find_scenario("") == nullptr);
    CHECK(scenarios().size() == 5);
}

// ---- RunStats ----

TEST_CASE("RunStats: a report counts as a detection, late, impaired or false") {
    Sim sim{1};
    sim.start(4);
    RunStats tally(sim, 30s);
    SECTION("about a departed member") {
        tally.record_absence(3);
        sim.kill(3);
        sim.run_for(60s);
        CHECK(tally.detections().count == 3);
        CHECK(tally.unreported() == 0);
        CHECK(tally.false_positives() + tally.late() + tally.impaired_reports() == 0);
    }
    SECTION("about a member that is not marked as departed") {
        sim.kill(3);
        sim.run_for(60s);
        CHECK(tally.false_positives() == 3);
        CHECK(tally.detections().count == 0);
    }
    SECTION("about an impaired member") {
        tally.set_impaired(3, true);
        sim.kill(3);
        sim.run_for(60s);
        CHECK(tally.impaired_reports() == 3);
    }
    SECTION("about a member that has returned") {
        tally.record_absence(3);
        sim.kill(3);
        tally.record_return(3);
        sim.run_for(29s);
        CHECK(tally.late() == 3);
    }
    SECTION("no report before detection is possible") {
        tally.record_absence(3);
        sim.kill(3);
        sim.run_for(1s);
        CHECK(tally.unreported() == 3);
    }
}

TEST_CASE("RunStats: per-member traffic counts only running members") {
    Sim sim{1};
    sim.start(4);
    RunStats tally(sim, 30s);
    sim.run_for(100s);
    const double all = tally.traffic().packets.mean;
    tally.begin();
    for (const HostId host : {2U, 3U}) {
        tally.record_absence(host);
        sim.kill(host);
    }
    sim.run_for(20s);
    for (const HostId host : {2U, 3U})
        sim.force_leave(0, sim.name(host), /*prune=*/false);  // ends the reconnect attempts
    sim.run_for(1000s);
    // Total traffic halves with the members, so traffic per member stays the same.
    CHECK(tally.traffic().packets.mean > 0.6 * all);
    CHECK(tally.traffic().packets.mean < 1.4 * all);
    CHECK(tally.traffic().packets.max >= tally.traffic().packets.mean);
}

TEST_CASE("Rehearsal: encryption makes packets longer") {
    Rehearsal wanted;
    wanted.nodes = 5;
    const Report plain = rehearse(*find_scenario("mass-crash"), wanted, [](auto, auto&) {});
    REQUIRE(wanted.keyring.install(*swim::Key::from_bytes(Bytes(32, 'k'))));
    const Report sealed = rehearse(*find_scenario("mass-crash"), wanted, [](auto, auto&) {});
    CHECK(sealed.converged);
    CHECK(sealed.traffic.bytes.mean / sealed.traffic.packets.mean >
          plain.traffic.bytes.mean / plain.traffic.packets.mean + 20);
}

TEST_CASE("RunStats: durations are summarised as first, median, 99th percentile and last") {
    std::vector<Duration> durations;
    for (int i = 100; i >= 1; --i)
        durations.emplace_back(std::chrono::milliseconds(i));
    const Distribution spread = distribution_of(durations);
    CHECK(spread.count == 100);
    CHECK(spread.first == 1ms);
    CHECK(spread.median == 50ms);
    CHECK(spread.p99 == 99ms);
    CHECK(spread.last == 100ms);
    CHECK(distribution_of({}).count == 0);
}

}  // namespace
}  // namespace muster::sim
