// How holds treat restarts and pauses, and how they are announced and ended
// (docs/internals/detection.md, "Held out").
#include "agent/core/ring/rings.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using cluster::HoldReason;

Options saving_snapshots() {
    Options options = lan();
    options.disks = true;
    return options;
}

std::size_t count_cause(const Sim& sim, swim::CauseKind cause) {
    std::size_t count = 0;
    for (HostId observer = 0; observer < sim.size(); ++observer)
        for (const ObservedEvent& seen : sim.events(observer))
            count += one_if(seen.event.cause.kind == cause);
    return count;
}

std::optional<HoldReason> hold_reason(const Sim& sim, HostId observer, HostId subject) {
    return sim.node(observer).member(sim.name(subject))->hold_reason;
}

TEST_CASE("Holds: restarts do not count as refutations") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, saving_snapshots()};
    sim.start(4);
    for (int i = 0; i < 7; ++i) {
        sim.restart(3);
        sim.run_for(1500ms);
    }
    CHECK(sim.count(3, Status::Failed) == 0);
    sim.cut_off(3);
    sim.run_for(20s);
    sim.heal();
    CHECK(sim.run_until([&] { return sim.all_see(3, Status::Alive); }, 5s));
}

TEST_CASE("Holds: a crash loop is named, and released within a minute of its last start") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool detected = GENERATE(false, true);  // whether each crash is detected as a failure
    const Duration hold_time = GENERATE(Duration(30s), Duration(5min));
    CAPTURE(detected, hold_time.count());
    Options options = saving_snapshots();
    options.node.cluster.hold_time = hold_time;
    Sim sim{seed, options};
    sim.start(4);
    for (int i = 0; i < (detected ? 6 : 20); ++i) {
        sim.kill(3);
        sim.run_for(detected ? 20s : 0s);
        sim.boot(3);
        sim.run_for(1500ms);
    }
    for (HostId observer = 0; observer < 3; ++observer)
        CHECK(hold_reason(sim, observer, 3) == HoldReason::CrashLoop);
    CHECK(count_cause(sim, swim::CauseKind::CrashLoop) == (detected ? 0 : 3));
    CHECK(count_cause(sim, swim::CauseKind::Relapsing) == 0);
    CHECK(sim.run_until([&] { return sim.all_see(3, Status::Alive); }, 60s - 1500ms));
}

TEST_CASE("Holds: repeated joins without a restart are not a crash loop") {
    Sim sim{GENERATE(from_range(seeds(2)))};
    sim.start(4);
    for (int i = 0; i < 20; ++i) {
        sim.join(3, {0});
        sim.run_for(1s);
    }
    CHECK(sim.count(Status::Failed) == 0);
}

bool is_in_own_ring(const Sim& sim, HostId host) {
    return sim.node(host).rings().all().front().in_use()->find(sim.name(host)) != ring::no_rank;
}

TEST_CASE("Holds: a paused member is back within 3 s, unless it keeps pausing") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const std::size_t size = GENERATE(2U, 3U, 8U);
    const bool suspends = GENERATE(false, true);  // a suspended machine loses its packets
    CAPTURE(size, suspends);
    Sim sim{seed};
    sim.start(size);
    const auto is_back_after_pause = [&] {
        sim.run_for(20s);
        suspends ? sim.suspend(1) : sim.pause(1);
        REQUIRE(sim.run_until([&] { return sim.all_see(1, Status::Failed); }, 1min));
        sim.run_for(10s);
        suspends ? sim.wake_up(1) : sim.resume(1);
        return sim.run_until([&] { return sim.all_see(1, Status::Alive); }, 3s);
    };
    CHECK(is_back_after_pause());
    // Two members cannot tell which of them is at fault.
    CHECK(is_back_after_pause() == (size == 2));
    CHECK(sim.node(1).own_hold().has_value() == (size > 2));
    sim.run_for(1min);
    CHECK(is_back_after_pause());
    sim.run_for(1min);
    CHECK(is_back_after_pause());
}

TEST_CASE("Holds: a pause does not end a hold that began before it") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.cluster.hold_time = 2min;
    Sim sim{seed, options};
    sim.start(3);
    sim.hold_out(2);
    REQUIRE(sim.run_until([&] { return sim.node(2).own_hold().has_value(); }, 5s));
    sim.pause(2);
    sim.run_for(6s);
    sim.resume(2);
    sim.run_for(10s);
    CHECK(sim.sees(0, 2, Status::Failed));
}

TEST_CASE("Holds: a held-out member finds out, and leaves its own ring until it is released") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const std::size_t size = GENERATE(3U, 12U);
    CAPTURE(size);
    Options options = lan();
    options.node.cluster.hold_time = 2min;
    Sim sim{seed, options};
    sim.start(size);
    sim.hold_out(2);
    REQUIRE(sim.run_until([&] { return sim.node(2).own_hold().has_value(); }, 5s));
    CHECK(sim.node(2).own_hold()->reason == HoldReason::Returned);
    sim.run_for(1min);
    CHECK(sim.node(2).own_hold());
    CHECK_FALSE(is_in_own_ring(sim, 2));
    CHECK(sim.sees(2, 0, Status::Alive));
    CHECK_FALSE(sim.node(0).own_hold());
    REQUIRE(sim.run_until([&] { return sim.all_see(2, Status::Alive); }, 10min));
    sim.run_for(1s);
    CHECK_FALSE(sim.node(2).own_hold());
    sim.run_for(30s);
    CHECK(is_in_own_ring(sim, 2));
}

TEST_CASE("Holds: a member with a bad link finds out, and misleads no healthy member") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const std::size_t size = GENERATE(3U, 12U);
    const bool inbound = GENERATE(false, true);
    CAPTURE(size, inbound);
    Sim sim{seed};
    sim.start(size);
    sim.network().set_host_loss(0, inbound ? 0.8 : 0, inbound ? 0 : 0.8);
    bool found_out = false;
    bool was_held = false;
    bool misled = false;
    sim.watch([&](HostId host, const Effects&) {
        (host == 0 ? found_out : misled) |= sim.node(host).own_hold().has_value();
        was_held |= hold_reason(sim, 1, 0) && hold_reason(sim, 2, 0);
    });
    sim.run_for(5min);
    CHECK(found_out == was_held);
    CHECK_FALSE(misled);
}

TEST_CASE("Holds: equal sides of a healed partition both keep their keys") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool pairs = GENERATE(false, true);
    Sim sim{seed};
    sim.start(pairs ? 4 : 2);
    pairs ? sim.partition({0, 2}, {1, 3}) : sim.cut_off(1);
    sim.run_for(2min);
    sim.heal();
    bool gave_up = false;
    sim.watch(
        [&](HostId host, const Effects&) { gave_up |= sim.node(host).own_hold().has_value(); });
    sim.settle(repair);
    CHECK_FALSE(gave_up);
}

TEST_CASE("Holds: a release on any agent ends the hold on all") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const HostId operator_host = GENERATE(0U, 7U);
    CAPTURE(operator_host);
    Sim sim{seed};
    sim.start(12);
    sim.network().set_host_loss(7, 0, 0.8);
    sim.run_for(2min);
    sim.network().set_host_loss(7, 0, 0);
    sim.run_for(10s);
    REQUIRE(sim.all_see(7, Status::Failed));
    REQUIRE(sim.node(7).own_hold());
    REQUIRE(sim.member_request(operator_host, ReleaseHold{sim.name(7)}));
    sim.run_for(1s);
    CHECK(sim.all_see(7, Status::Alive));
    CHECK_FALSE(sim.node(7).own_hold());
    sim.run_for(10s);
    CHECK(sim.all_see(7, Status::Alive));
    CHECK_FALSE(sim.node(7).own_hold());

    CHECK_FALSE(sim.member_request(0, ReleaseHold{"unknown"}));
    sim.kill(7);
    REQUIRE(sim.run_until([&] { return sim.all_see(7, Status::Failed); }, 1min));
    CHECK_FALSE(sim.member_request(0, ReleaseHold{sim.name(7)}));
}

}  // namespace
}  // namespace muster::sim
