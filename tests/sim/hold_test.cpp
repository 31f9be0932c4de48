// How holds treat restarts and pauses, and how they are announced and ended
// (docs/internals/detection.md, "Held out").
#include <algorithm>

#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using cluster::HoldReason;

Options with_snapshots() {
    Options options = lan();
    options.disks = true;
    return options;
}

std::size_t count_cause(const Sim& sim, swim::CauseKind cause) {
    std::size_t count = 0;
    for (HostId observer = 0; observer < sim.size(); ++observer) {
        for (const ObservedEvent& seen : sim.events(observer)) {
            count += one_if(seen.event.cause.kind == cause);
        }
    }
    return count;
}

std::optional<HoldReason> hold_reason(const Sim& sim, HostId observer, HostId subject) {
    return sim.node(observer).member(sim.name(subject))->hold_reason;
}

// Cuts `host` off until all others report it as failed, and returns once n0 holds it out.
void fail_and_return(Sim& sim, HostId host) {
    sim.cut_off(host);
    REQUIRE(sim.run_until([&] { return sim.all_see(host, Status::Failed); }, 1min));
    sim.heal();
    REQUIRE(sim.run_until([&] { return hold_reason(sim, 0, host).has_value(); }, 2min));
}

TEST_CASE("holds: restarts do not count as refutations") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, with_snapshots()};
    sim.start(4);
    for (int i = 0; i < 7; ++i) {
        sim.restart(3);
        sim.run_for(1500ms);
    }
    CHECK(sim.count(3, Status::Failed) == 0);
    // Seven refutations would make the next hold ten minutes long.
    fail_and_return(sim, 3);
    CHECK(sim.run_until([&] { return sim.sees(0, 3, Status::Alive); }, 65s));
}

TEST_CASE("holds: a crash loop is named, and released within a minute of its last start") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool detected = GENERATE(false, true);  // whether each crash is detected as a failure
    const Duration hold_time = GENERATE(Duration(30s), Duration(5min));
    CAPTURE(detected, hold_time.count());
    Options options = with_snapshots();
    options.node.cluster.hold_time = hold_time;
    Sim sim{seed, options};
    sim.start(4);
    for (int i = 0; i < (detected ? 6 : 20); ++i) {
        sim.kill(3);
        sim.run_for(detected ? 20s : 0s);
        sim.boot(3);
        sim.run_for(1500ms);
    }
    for (HostId observer = 0; observer < 3; ++observer) {
        CHECK(hold_reason(sim, observer, 3) == HoldReason::CrashLoop);
    }
    CHECK(count_cause(sim, swim::CauseKind::CrashLoop) == (detected ? 0 : 3));
    CHECK(count_cause(sim, swim::CauseKind::Relapsing) == 0);
    CHECK(sim.run_until([&] { return sim.all_see(3, Status::Alive); }, 60s - 1500ms));
}

TEST_CASE("holds: repeated joins without a restart are not a crash loop") {
    Sim sim{GENERATE(from_range(seeds(2)))};
    sim.start(4);
    for (int i = 0; i < 20; ++i) {
        sim.join(3, {0});
        sim.run_for(1s);
    }
    CHECK(sim.count(Status::Failed) == 0);
}

}  // namespace
}  // namespace muster::sim
