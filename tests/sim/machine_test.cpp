// How a cluster handles host faults: wrong clocks, suspends, bad disks and flapping links.
#include "agent/sim/invariants.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

constexpr DriftPpb far_off = 20'000'000;  // 2%, far more than any quartz clock

TEST_CASE("Host faults: drifting clocks cause no false failures and no late detection") {
    for (const std::uint64_t seed : seeds(3)) {
        Sim sim{seed};
        sim.start(5);
        sim.set_drift(0, far_off);
        sim.set_drift(1, -far_off);
        sim.set_drift(2, drift_max);
        sim.set_drift(3, -drift_max);
        sim.run_for(5min);
        CHECK_THAT(sim.divergence(), Catch::Equals(""));
        CHECK(sim.count(Status::Failed) == 0);
        sim.kill(4);
        sim.run_for(60s);
        CHECK(sim.all_see(4, Status::Failed));
    }
}

TEST_CASE("Host faults: a fast clock raises the probe rate proportionally") {
    Options options = lan();
    options.node.swim.probe_slots = false;  // slots follow the wall clock
    Sim sim{1, options};
    sim.start(3);
    sim.set_drift(1, drift_max);
    const auto probes = [&](HostId host) { return sim.node(host).stats().probes.begun; };
    const std::uint64_t before[] = {probes(0), probes(1)};
    sim.run_for(1000s);
    CHECK(probes(0) - before[0] >= 999);
    CHECK(probes(0) - before[0] <= 1001);
    CHECK(probes(1) - before[1] >= 1099);
    CHECK(probes(1) - before[1] <= 1101);
}

TEST_CASE("Host faults: a clock jump causes no suspicion") {
    for (const std::uint64_t seed : seeds(5)) {
        Sim sim{seed};
        Invariants invariants(sim);
        sim.start(5);
        for (const Duration by : {Duration(3s), Duration(1min), Duration(1h)}) {
            sim.leap(2, by);
            sim.run_for(30s);
            CHECK_THAT(sim.divergence(), Catch::Equals(""));
        }
        CHECK(sim.count(Status::Failed) == 0);
        CHECK_THAT(invariants.broken(), Catch::Equals(std::vector<std::string>{}));
    }
}

TEST_CASE("Host faults: a wall clock step causes no failure") {
    for (const std::uint64_t seed : seeds(3)) {
        Sim sim{seed};
        Invariants invariants(sim);
        sim.start(8);
        sim.run_for(1h);
        for (const Duration by : {Duration(-1h), Duration(1s), Duration(1h), Duration(-1s)}) {
            sim.step_wall(2, by);
            sim.run_for(1min);
            CHECK_THAT(sim.divergence(), Catch::Equals(""));
        }
        CHECK(sim.count(Status::Failed) == 0);
        CHECK_THAT(invariants.broken(), Catch::Equals(std::vector<std::string>{}));
    }
}

TEST_CASE("Host faults: a suspended host is reported failed, and rejoins when it resumes") {
    for (const std::uint64_t seed : seeds(5)) {
        Sim sim{seed};
        sim.start(5);
        sim.suspend(3);
        sim.run_for(60s);
        CHECK(sim.all_see(3, Status::Failed));
        sim.wake_up(3);
        sim.settle(repair);
        // The time spent suspended caused no suspicions.
        for (HostId other = 0; other < sim.size(); ++other)
            CHECK(sim.count(other, Status::Failed) == (other == 3 ? 4U : 0U));
    }
}

// The others eventually reap the left member, and could then not correct the host's stale entry.
TEST_CASE("Host faults: a member that left stays left when a suspended host resumes") {
    const Duration asleep = GENERATE(20s, 50s, 5min);
    for (const std::uint64_t seed : seeds(3)) {
        CAPTURE(seed, asleep.count());
        Sim sim{seed};
        sim.start(6);
        sim.run_for(30s);
        sim.suspend(0);
        sim.run_for(5s);
        sim.leave(4);
        sim.leave(5);
        sim.run_for(asleep);
        REQUIRE(sim.sees(1, 4, Status::Left));
        const TimePoint woken = sim.now();
        sim.wake_up(0);
        sim.run_for(10min);
        for (HostId observer = 1; observer < 4; ++observer) {
            for (const HostId gone : {4U, 5U}) {
                CHECK((sim.first(observer, gone, Status::Alive, woken) == never));
                CHECK((sim.first(observer, gone, Status::Failed, woken) == never));
            }
        }
        CHECK(sim.sees(0, 4, Status::Left));
        CHECK(sim.converged());
    }
}

TEST_CASE("Host faults: a suspended host loses packets that a paused process would read") {
    Sim sim{1};
    sim.start(2);
    sim.suspend(1);
    const std::uint64_t received = sim.traffic(1).datagrams_received;
    const std::uint64_t dropped = sim.traffic(0).dropped_by_network;
    sim.run_for(3s);
    CHECK(sim.traffic(0).dropped_by_network > dropped);
    sim.wake_up(1);
    CHECK(sim.traffic(1).datagrams_received == received);
}

TEST_CASE("Host faults: a slow member delays streams as well as datagrams") {
    Sim sim{1};
    sim.start(2);
    const HostId newcomer = sim.add();
    sim.boot(newcomer);
    sim.set_work(0, 300ms);
    const RequestId join = sim.join(newcomer, {0});
    sim.run_for(290ms);
    CHECK(sim.outcome(join) == nullptr);
    sim.run_for(5s);
    REQUIRE(sim.outcome(join) != nullptr);
    CHECK(sim.sees(newcomer, 1, Status::Alive));
}

TEST_CASE("Host faults: indirect probes keep a flapping link from causing failures") {
    for (const std::uint64_t seed : seeds(5)) {
        Sim sim{seed};
        sim.start(6);
        sim.flip_link(0, 1, {.shut = 3s, .open = 2s, .length = 3min});
        sim.flip_link(1, 0, {.shut = 2s, .open = 5s, .length = 3min});
        sim.run_for(4min);
        CHECK(sim.count(Status::Failed) == 0);
        CHECK_THAT(sim.divergence(), Catch::Equals(""));
    }
}

TEST_CASE("Host faults: a flapping link is down for the configured time, and up at the end") {
    Sim sim{1};
    sim.add();
    sim.add();
    sim.flip_link(0, 1, {.shut = 2s, .open = 1s, .length = 7s});
    std::string history;
    for (int second = 0; second < 10; ++second) {
        sim.run_for(500ms);
        history += sim.network().stream_open(0, 1) ? 'o' : '-';
        sim.run_for(500ms);
        CHECK(sim.network().stream_open(1, 0));
    }
    CHECK(history == "--o--o-ooo");
}

TEST_CASE("Host faults: a host with flapping ingress rejoins whenever it is up long enough") {
    Sim sim{3};
    sim.start(6);
    sim.flip_host(2, /*in=*/true, /*out=*/false, {.shut = 20s, .open = 20s, .length = 140s});
    sim.run_for(15s);
    CHECK_FALSE(sim.network().stream_open(0, 2));
    CHECK(sim.network().stream_open(2, 0));
    sim.run_for(140s);
    sim.settle(repair);
    CHECK(sim.count(2, Status::Failed) > 0);
    for (HostId other = 0; other < sim.size(); ++other)
        if (other != 2)
            CHECK_THAT(sim.divergence(), Catch::Equals(""));
}

TEST_CASE("Host faults: a node is notified of completed writes, but not while it is paused") {
    Options options = lan();
    options.keep_text = true;
    Sim sim{1, options};
    sim.start(2);
    sim.set_disk(1, {.delay_min = 1s, .delay_mean = 1s});
    const auto said = [&](const std::string& words) {
        return sim.transcript().text().contains("#1 " + words);
    };
    sim.store(1, {7, "vote", "n0"});
    sim.run_for(999ms);
    CHECK_FALSE(said("has stored 7"));
    sim.run_for(2ms);
    CHECK(said("has stored 7"));
    sim.store(1, {8, "vote", "n1"});
    sim.pause(1);
    sim.run_for(3s);
    CHECK(sim.disk(1).records().at("vote") == "n1");
    CHECK_FALSE(said("has stored 8"));
    sim.resume(1);
    CHECK(said("has stored 8"));
    sim.set_disk(1, {.failure = 1.0});
    sim.store(1, {9, "vote", "n2"});
    sim.run_for(1s);
    CHECK(said("could not store 9"));
}

TEST_CASE("Host faults: a crash drops pending writes, and the next run is not notified") {
    Options options = lan();
    options.keep_text = true;
    Sim sim{1, options};
    sim.start(2);
    sim.store(1, {1, "a", "1"});
    sim.run_for(1s);
    sim.set_disk(1, {.stuck = true});
    sim.store(1, {2, "b", "2"});
    sim.crash(1);
    CHECK(sim.disk(1).records().at("a") == "1");
    sim.set_disk(1, {});
    sim.restart(1);
    sim.run_for(10s);
    CHECK(sim.transcript().text().contains("has stored 1"));
    CHECK(!sim.transcript().text().contains("stored 2"));
    sim.store(1, {3, "c", "3"});
    sim.run_for(1s);
    CHECK(sim.disk(1).records().at("c") == "3");
}

TEST_CASE("Host faults: a stuck disk does not delay a refutation") {
    Sim sim{1};
    sim.start(4);
    sim.set_disk(2, {.stuck = true});
    sim.store(2, {1, "vote", "n0"});
    sim.network().block_host(2, /*in=*/true, /*out=*/true);
    sim.run_for(4s);
    sim.heal();
    sim.run_for(60s);
    CHECK(sim.count(Status::Failed) == 0);
    CHECK_THAT(sim.divergence(), Catch::Equals(""));
}

}  // namespace
}  // namespace muster::sim
