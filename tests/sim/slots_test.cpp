// The shared probe schedule on whole nodes (docs/internals/detection.md, "Probe slots"). Indirect
// probes are disabled, so every ping is a direct probe.
#include <map>
#include <memory>

#include "swim/wire/codec.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

// The sender, target and time of a ping.
struct Probe {
    TimePoint at;
    HostId by = 0;
    HostId whom = 0;
};

std::vector<Probe> probes(Sim& sim, Duration time) {
    auto seen = std::make_shared<std::vector<Probe>>();
    sim.tap([seen](const SentDatagram& passage) {
        if (passage.to && carries<swim::Ping>(passage.packet))
            seen->push_back({passage.at, passage.from, *passage.to});
    });
    sim.run_for(time);
    return *seen;
}

TEST_CASE("Probe slots: each member is probed once per interval, close to its slot") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(9);
    const std::vector<Probe> all = probes(sim, 1min);
    std::map<HostId, TimePoint> last;
    for (const Probe& probe : all) {
        if (last.contains(probe.whom)) {
            const Duration since = probe.at - last[probe.whom];
            CAPTURE(probe.whom);
            CHECK(since > 900ms);
            CHECK(since < 1100ms);
        }
        last[probe.whom] = probe.at;
    }
    CHECK(all.size() >= 9 * 59);
    CHECK(all.size() <= 9 * 61);
}

TEST_CASE("Probe slots: a dead member is suspected within two intervals, unlike at random") {
    const auto seed = GENERATE(from_range(seeds(6)));
    Sim sim{seed};
    sim.start(12);
    sim.kill(5);
    // Its slot comes within one interval, and the probe times out within another.
    const auto suspected = [&] { return sim.count(5, MemberEvent::Kind::Suspect) > 0; };
    CHECK(sim.run_until(suspected, 2s));
}

TEST_CASE("Probe slots: other members take over the probes of a suspect") {
    const auto seed = GENERATE(from_range(seeds(3)));
    constexpr HostId n = 12;
    Sim sim{seed};
    sim.start(n);
    sim.kill(5);
    REQUIRE(sim.run_until([&] { return sim.count(5, MemberEvent::Kind::Suspect) == n - 1; }, 5s));
    std::map<HostId, TimePoint> last;
    Duration longest{};
    for (const Probe& probe : probes(sim, 3s)) {
        if (last.contains(probe.whom))
            longest = std::max(longest, probe.at - last[probe.whom]);
        last[probe.whom] = probe.at;
    }
    CHECK(sim.count(Status::Failed) == 0);
    CHECK(longest < 1100ms);
}

TEST_CASE("Probe slots: left members are reaped soon, however many there are") {
    const auto seed = GENERATE(from_range(seeds(1)));
    constexpr HostId stay = 3;
    constexpr HostId n = 24;
    const Duration before = GENERATE(0s, 10s);  // offset into the probe round
    Sim sim{seed};
    sim.start(n);
    sim.run_for(before);
    for (HostId host = stay; host < n; ++host)
        sim.leave(host);
    REQUIRE(sim.run_until([&] { return sim.count(Status::Left) >= stay * (n - stay); }, 20s));
    // The remaining members complete a round every two or three intervals.
    sim.run_for(sim.config(0).swim.gossip_to_the_dead_time + 5s);
    for (HostId host = stay; host < n; ++host) {
        CAPTURE(host);
        CHECK_FALSE(sim.node(0).last_heard(sim.name(host)));
    }
}

TEST_CASE("Probe slots: no member goes unprobed for long with mixed clocks and probe orders") {
    const auto seed = GENERATE(from_range(seeds(2)));
    constexpr HostId n = 8;
    Options options = lan();
    options.wall_error = 10min;
    Sim sim{seed, options};
    // Half of them probe as Serf's agents do.
    for (HostId host = 0; host < n; ++host) {
        sim.config(sim.add()).swim.probe_slots = host % 2 == 0;
        sim.boot(host);
        sim.join(host, {0});
    }
    sim.settle(repair);
    std::map<std::pair<HostId, HostId>, TimePoint> last;
    for (const Probe& probe : probes(sim, 3min))
        last[{probe.by, probe.whom}] = probe.at;
    for (HostId by = 0; by < n; ++by) {
        for (HostId whom = 0; whom < n; ++whom) {
            CAPTURE(by, whom);
            CHECK((by == whom || sim.now() - last[{by, whom}] <= 2 * n * 1s));
        }
    }
}

TEST_CASE("Probe slots: no member goes unprobed for long while another flaps") {
    const auto seed = GENERATE(from_range(seeds(2)));
    constexpr HostId n = 12;
    Sim sim{seed};
    sim.start(n + 1);
    // Each change produces a different schedule.
    const auto come_and_go = [&](auto again) -> void {
        if (sim.running(n) && !sim.node(n).leaving()) {
            sim.leave(n);
        } else if (!sim.running(n)) {
            sim.boot(n);
            sim.join(n, {0});
        }
        sim.after(1700ms, [again] { again(again); });
    };
    come_and_go(come_and_go);
    std::map<std::pair<HostId, HostId>, TimePoint> last;
    for (HostId by = 0; by < n; ++by)
        for (HostId whom = 0; whom < n; ++whom)
            last[{by, whom}] = sim.now();
    Duration longest{};
    for (const Probe& probe : probes(sim, 4min)) {
        if (probe.whom < n && probe.by < n) {
            TimePoint& before = last[{probe.by, probe.whom}];
            longest = std::max(longest, probe.at - before);
            before = probe.at;
        }
    }
    // Two full rounds, plus its position among equally overdue members.
    CHECK(longest <= 3 * (n + 1) * 1s);
}

TEST_CASE("Probe slots: a resumed member probes again despite constant suspicions") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed};
    sim.start(12);
    sim.suspend(0);
    sim.run_for(30s);
    sim.wake_up(0);
    // The same member is suspected every second, and refutes.
    const auto accuse = [&](auto again) -> void {
        Bytes packet;
        encode(swim::Suspect{sim.node(5).incarnation(), sim.name(5), sim.name(3)}, packet);
        sim.inject(0, sim.endpoint(3), packet);
        sim.after(1s, [again] { again(again); });
    };
    accuse(accuse);
    sim.run_for(5s);
    const std::uint64_t before = sim.node(0).stats().probes.begun;
    sim.run_for(1min);
    CHECK(sim.node(0).stats().probes.begun - before >= 30);
    CHECK(sim.health(0) == 0);
}

}  // namespace
}  // namespace muster::sim
