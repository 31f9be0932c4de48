// A member changes its address while an observer is cut off (swim/missed_moves.h).
#include "swim/wire/stream.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

TEST_CASE("Missed move: a host that was cut off soon accepts it, and reports no failure") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const std::size_t members = GENERATE(3U, 5U);
    const Duration length = GENERATE(4s, 6s, 8s, 13s, 25s, 45s);
    CAPTURE(members, length / 1s);
    Sim sim{seed};
    sim.start(members);
    sim.run_for(5s);
    const HostId mover = 1;
    const HostId observer = 2;
    const Endpoint old_address = sim.endpoint(mover);
    sim.cut_off(observer);
    sim.run_for(200ms);
    sim.move(mover);
    sim.set_advertise(mover, sim.endpoint(mover));
    sim.run_for(length);
    sim.heal();
    const TimePoint back = sim.now();
    REQUIRE(sim.run_until([&] { return sim.sees(observer, 0, Status::Alive); }, 15s));
    const auto has_accepted = [&] {
        return sim.sees(observer, mover, Status::Alive) &&
               sim.sees(observer, mover).endpoint == sim.endpoint(mover);
    };
    CHECK(sim.run_until(has_accepted, 8s));
    sim.run_for(1min);
    CHECK(has_accepted());
    // A verdict that was already due when the link returned is about the cut.
    CHECK(sim.first(observer, mover, Status::Failed, back + 1s) == never);
    // After a short cut, gossip can bring the new address before the observer suspects the old one.
    CHECK(sim.host(observer).conflicts.size() <= one_if(length < 5s));
    // A list by address gets the departure of the old address, and then the join of the new one.
    std::set<Endpoint> listed;
    for (const ObservedEvent& seen : sim.events(observer)) {
        using Kind = MemberEvent::Kind;
        if (seen.event.name == sim.name(mover) && seen.event.kind == Kind::Join) {
            CHECK((seen.at < back || seen.event.endpoint != old_address));
            listed.insert(seen.event.endpoint);
        } else if (seen.event.name == sim.name(mover) &&
                   (seen.event.kind == Kind::Leave || seen.event.kind == Kind::Failed)) {
            listed.erase(seen.event.endpoint);
        }
    }
    CHECK(listed == std::set{sim.endpoint(mover)});
}

// The twin has a new peer, which has never met the original. The observer has failed the original.
TEST_CASE("Missed move: a twin that a peer lists does not displace a member that still answers") {
    const bool answers = GENERATE(true, false);
    CAPTURE(answers);
    Sim sim{GENERATE(from_range(seeds(3)))};
    sim.start(3);
    sim.run_for(5s);
    const HostId peer = 0;
    const HostId original = 1;
    const HostId observer = 2;
    const Endpoint twin = sim.endpoint(sim.add());
    sim.cut_off(original);
    REQUIRE(sim.run_until([&] { return sim.sees(observer, original, Status::Failed); }, 1min));
    if (answers)
        sim.heal();
    const auto vsn = sim.config(original).swim.versions.to_bytes();
    const std::vector<swim::NodeState> nodes{{sim.name(original), twin.ip(), twin.port(), "", 1000,
                                              static_cast<std::int64_t>(swim::State::Alive),
                                              BytesView(vsn.data(), vsn.size())}};
    swim::PushPullMessage table;
    table.nodes = nodes;
    const auto is_displaced = [&] { return sim.sees(observer, original).endpoint == twin; };
    // The twin's own word never counts.
    if (!answers) {
        sim.inject_stream(observer, twin, table);
        CHECK_FALSE(sim.run_until(is_displaced, 5s));
    }
    sim.inject_stream(observer, sim.endpoint(peer), table);
    CHECK(sim.run_until(is_displaced, 5s) == !answers);
    CHECK(sim.host(observer).conflicts.size() == 1);
}

}  // namespace
}  // namespace muster::sim
