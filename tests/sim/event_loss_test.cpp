// A user event is delivered, or its loss is reported, across restarts and partitions.
#include <algorithm>

#include "agent/core/node/deferred_events.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

// Counts over all runs of the host.
std::size_t count_events(const Sim& sim, HostId host, BytesView name) {
    const auto& events = sim.host(host).user_events;
    return static_cast<std::size_t>(
        std::ranges::count_if(events, [&](const auto& event) { return event.name == name; }));
}

Options with_snapshots() {
    Options options = lan();
    options.disks = true;
    return options;
}

void send_many(Sim& sim, HostId host, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
        REQUIRE(sim.user_event(host, "bulk", ""));
        sim.run_for(50ms);
    }
    sim.run_for(30s);
}

TEST_CASE("Event loss: a restarted member receives an unseen event with an old Lamport time") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, with_snapshots()};
    sim.start(3);
    sim.cut_off(2);
    REQUIRE(sim.user_event(2, "isolated", ""));
    REQUIRE(sim.user_event(0, "first", ""));
    REQUIRE(sim.user_event(0, "second", ""));
    sim.run_for(1min);
    sim.restart(1);
    sim.heal();
    sim.run_for(repair);
    for (const char* name : {"isolated", "first", "second"}) {
        CAPTURE(name);
        CHECK(count_events(sim, 1, name) == 1);
    }
    CHECK(sim.node(1).stats().missed_events == 0);
}

TEST_CASE("Event loss: a restarted member does not reuse the time of a coalesced event") {
    const auto seed = GENERATE(from_range(seeds(3)));
    // A member that is cut off relies on its snapshot. Any other learns the time from its peer.
    const bool is_cut_off = GENERATE(false, true);
    CAPTURE(is_cut_off);
    Sim sim{seed, with_snapshots()};
    sim.start(2);
    sim.run_for(10s);
    REQUIRE(sim.set_tags(1, {{"delays", "the next snapshot"}}));
    REQUIRE(sim.user_event(1, "deploy", "v7", /*coalesce=*/true));
    sim.run_for(is_cut_off ? 900ms : 300ms);
    sim.kill(1);
    sim.run_for(2s);
    REQUIRE(count_events(sim, 0, "deploy") == 1);
    if (is_cut_off)
        sim.cut_off(1);
    sim.boot(1);
    REQUIRE(sim.user_event(1, "deploy", "v7", /*coalesce=*/true));
    sim.run_for(10s);
    sim.heal();
    sim.run_for(repair);
    CHECK(count_events(sim, 0, "deploy") == 2);
}

TEST_CASE("Event loss: a member that returns counts what it missed, and can send at once") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const bool restarts = GENERATE(false, true);
    CAPTURE(restarts);
    constexpr std::size_t sent = 700;
    Sim sim{seed, with_snapshots()};
    sim.start(3);
    sim.run_for(10s);
    if (restarts)
        sim.kill(2);
    else
        sim.cut_off(2);
    send_many(sim, 0, sent);
    sim.heal();
    if (restarts) {
        sim.boot(2);
        REQUIRE(sim.user_event(2, "back", ""));  // its saved clock is 700 behind
    }
    sim.run_for(repair);
    CHECK(count_events(sim, 2, "bulk") < sent);
    CHECK(count_events(sim, 2, "bulk") + sim.node(2).stats().missed_events == sent);
    CHECK(count_events(sim, 0, "back") == one_if(restarts));
    CHECK(sim.node(1).stats().missed_events == 0);

    sim.start(1);
    sim.run_for(repair);
    CHECK(sim.node(3).stats().missed_events == 0);
}

TEST_CASE("Event loss: a starting member defers a bounded number of events for a bounded time") {
    Sim sim{1, with_snapshots()};
    sim.start(2);
    sim.run_for(10s);
    sim.cut_off(1);
    sim.restart(1);
    CHECK_FALSE(sim.user_event(1, "too large", Bytes(600, 'x')));
    for (std::size_t i = 0; i < DeferredEvents::max_events; ++i)
        REQUIRE(sim.user_event(1, "early", ""));
    CHECK_FALSE(sim.user_event(1, "early", ""));
    CHECK(count_events(sim, 1, "early") == 0);
    sim.run_for(DeferredEvents::max_wait + 100ms);
    CHECK(count_events(sim, 1, "early") == DeferredEvents::max_events);
}

}  // namespace
}  // namespace muster::sim
