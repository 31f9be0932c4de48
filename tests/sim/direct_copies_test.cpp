// A host's own change also goes directly to each member of a small cluster
// (docs/internals/detection.md, "Direct copies").
#include <algorithm>
#include <functional>
#include <map>
#include <tuple>

#include "agent/core/cluster/queries/internal_queries.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

enum class OwnChange : std::uint8_t { Tag, Drain, Event, Query };

// A cluster whose gossip is idle. The direct copies are the datagrams that a request sends before
// it returns. Dropping them leaves gossip alone, with which the tests compare them.
struct IdleCluster : Sim {
    IdleCluster(std::uint64_t seed, std::size_t members, Options options = lan())
        : Sim(seed, std::move(options)) {
        start(members);
        run_for(20s);
        filter([this](const SentDatagram& sent) {
            direct += one_if(in_request);
            return in_request && (!delivers_direct || sent.to == loses_direct);
        });
        watch([this](HostId host, const Effects& effects) {
            const auto is_update = [&](const MemberEvent& event) {
                return event.kind == MemberEvent::Kind::Update;
            };
            received[host] +=
                effects.user_events.size() + effects.queries.size() +
                static_cast<std::size_t>(std::ranges::count_if(effects.events, is_update));
        });
    }

    // Returns the number of direct copies.
    std::size_t request(const std::function<void()>& call) {
        direct = 0;
        in_request = true;
        call();
        in_request = false;
        return direct;
    }
    std::size_t change(OwnChange kind, HostId host = 0) {
        const std::string value = std::to_string(++changes);
        return request([&] {
            if (kind == OwnChange::Tag)
                REQUIRE(set_tags(host, {{"turn", value}}));
            else if (kind == OwnChange::Drain)
                drain(host, node(host).draining() ? std::nullopt : std::optional(Duration::max()));
            else if (kind == OwnChange::Event)
                REQUIRE(user_event(host, value, ""));
            else
                REQUIRE(query(host, {value, {}, {}, {}}));
        });
    }
    // Returns the number of members, the origin included, that have had exactly `count` changes.
    std::size_t members_with(std::size_t count) const {
        return static_cast<std::size_t>(std::ranges::count_if(
            received, [&](const auto& each) { return each.second == count; }));
    }
    Duration time_until(const std::function<bool()>& condition) {
        const TimePoint begin = now();
        REQUIRE(run_until(condition, repair));
        return now() - begin;
    }

    bool delivers_direct = true;
    std::optional<HostId> loses_direct;
    std::map<HostId, std::size_t> received;
    std::size_t changes = 0;
    std::size_t direct = 0;
    bool in_request = false;
};

Options with_round_trip(Duration round_trip) {
    Options options = lan();
    options.link.delay_min = options.link.delay_mean = round_trip / 2;
    return options;
}

TEST_CASE("Direct copies: each member has a change after one delay, and only once") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const std::size_t members = GENERATE(as<std::size_t>{}, 2, 10, 30);
    IdleCluster sim{seed, members, with_round_trip(4ms)};
    sim.network().link().duplication = 0.2;
    for (const OwnChange kind :
         {OwnChange::Tag, OwnChange::Drain, OwnChange::Event, OwnChange::Query}) {
        CAPTURE(members, kind);
        CHECK(sim.change(kind) == members - 1);
        sim.run_for(2001us);
        CHECK(sim.members_with(sim.changes) == members);
        sim.run_for(20s);
        CHECK(sim.members_with(sim.changes) == members);
    }
}

TEST_CASE("Direct copies: they stop above 64 members") {
    IdleCluster sim{1, 64};
    CHECK(sim.change(OwnChange::Event) == 63);
    sim.start(1);
    sim.run_for(20s);
    CHECK(sim.change(OwnChange::Event) == 0);
    sim.run_for(20s);
    CHECK(sim.change(OwnChange::Tag) == 0);
}

TEST_CASE("Direct copies: a change is left to gossip unless that is idle") {
    const OwnChange kind = GENERATE(OwnChange::Tag, OwnChange::Event, OwnChange::Query);
    Options options = lan();
    options.node.swim.broadcast_at_once = GENERATE(true, false);
    IdleCluster sim{1, 6, options};
    if (!options.node.swim.broadcast_at_once) {
        CHECK(sim.change(kind) == 0);
        return;
    }
    SECTION("in a burst") {
        CHECK(sim.change(kind) == 5);
        CHECK(sim.change(kind) == 0);
    }
    SECTION("on a member that has just received a change") {
        sim.change(kind);
        sim.run_for(20ms);
        CHECK(sim.change(kind, 1) == 0);
    }
    SECTION("on a congested network") {
        sim.network().link().delay_min = sim.network().link().delay_mean = 1500ms;
        sim.run_for(2min);
        REQUIRE(sim.node(0).stats().slowdown > 1);
        CHECK(sim.change(kind) == 0);
    }
}

TEST_CASE("Direct copies: a trace and a message that exceeds a gossip packet get none") {
    Options options = lan();
    options.node.cluster.user_event_size_limit = 9000;
    IdleCluster sim{1, 6, options};
    CHECK(sim.request([&] { REQUIRE(sim.user_event(0, "large", Bytes(2000, 'x'))); }) == 0);
    sim.run_for(20s);
    CHECK(sim.request([&] { REQUIRE(sim.query(0, {Bytes(cluster::trace_query), {}, {}, {}})); }) ==
          0);
}

TEST_CASE("Direct copies: an idle cluster sends none, not even of its beacons") {
    Options options = lan();
    options.node.cluster.sends_beacons = true;
    IdleCluster sim{1, 20, options};
    std::map<std::pair<HostId, TimePoint>, std::size_t> sent_together;
    std::size_t beacons = 0;
    std::size_t most = 0;
    sim.tap([&](const SentDatagram& sent) {
        beacons += one_if(carries<swim::User>(sent.packet, [](const swim::User& user) {
            return user.payload.contains(cluster::beacon_query);
        }));
        most = std::max(most, ++sent_together[{sent.from, sent.at}]);
    });
    sim.run_for(3min);
    CHECK(beacons > 0);
    CHECK(most < sim.size() - 1);
}

TEST_CASE("Direct copies: a member that misses its copy is no later than with gossip alone") {
    const bool is_link_cut = GENERATE(false, true);
    const OwnChange kind = GENERATE(OwnChange::Tag, OwnChange::Event);
    const auto median_delay = [&](bool delivers_direct) {
        IdleCluster sim{seeds(1).front(), 10};
        sim.delivers_direct = delivers_direct;
        sim.loses_direct = 9;
        if (is_link_cut)
            sim.block(0, 9);
        std::vector<Duration> delays;
        for (int i = 0; i < 41; ++i) {
            sim.change(kind);
            delays.push_back(sim.time_until([&] { return sim.received[9] == sim.changes; }));
            sim.run_for(3s);
        }
        std::ranges::sort(delays);
        return delays[delays.size() / 2];
    };
    CAPTURE(is_link_cut, kind);
    CHECK(median_delay(true) <= median_delay(false));
}

TEST_CASE("Direct copies: a burst arrives no more out of order than with gossip alone") {
    const Duration gap = GENERATE(as<Duration>{}, 0ms, 30ms);
    const auto inversions = [&](bool delivers_direct) {
        IdleCluster sim{seeds(1).front(), 10};
        sim.delivers_direct = delivers_direct;
        for (int burst = 0; burst < 40; ++burst) {
            for (int i = 0; i < 3; ++i) {
                sim.change(OwnChange::Event);
                sim.run_for(gap);
            }
            sim.run_for(5s);
        }
        std::size_t count = 0;
        for (HostId host = 0; host < sim.size(); ++host) {
            const auto& events = sim.host(host).user_events;
            CHECK(events.size() == sim.changes);
            for (std::size_t i = 1; i < events.size(); ++i)
                count += one_if(events[i].ltime < events[i - 1].ltime);
        }
        return count;
    };
    CAPTURE(gap.count());
    CHECK(inversions(true) <= inversions(false));
}

TEST_CASE("Direct copies: the larger the cluster, the shorter its round trips must be") {
    using Row = std::tuple<std::size_t, Duration, bool>;
    const auto [members, round_trip, is_direct] =
        GENERATE(Row{3, 400ms, true}, Row{7, 100ms, true}, Row{8, 100ms, false},
                 Row{10, 40ms, true}, Row{30, 4ms, true}, Row{30, 7ms, false});
    CAPTURE(members, round_trip.count());
    IdleCluster sim{1, members, with_round_trip(round_trip)};
    CHECK(sim.change(OwnChange::Event) == (is_direct ? members - 1 : 0));
}

// A direct copy of each change would overflow the link, and often cause a false failure.
TEST_CASE("Direct copies: 30 simultaneous changes on a slow shared link are left to gossip") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const Duration round_trip = GENERATE(as<Duration>{}, 1ms, 100ms);
    IdleCluster sim{seed, 30, with_round_trip(round_trip)};
    sim.network().bottleneck().set_limits({300'000, 1400ms});
    sim.run_for(1min);
    for (HostId host = 0; host < sim.size(); ++host)
        CHECK(sim.change(OwnChange::Tag, host) == 0);
    sim.settle(repair);
}

TEST_CASE("Direct copies: 7 simultaneous changes on a slow shared link cause no false failure") {
    const auto seed = GENERATE(from_range(seeds(5)));
    IdleCluster sim{seed, 7, with_round_trip(80ms)};
    sim.network().bottleneck().set_limits({300'000, 1400ms});
    sim.run_for(15s);
    for (HostId host = 0; host < sim.size(); ++host)
        CHECK(sim.change(OwnChange::Tag, host) == 6);
    sim.settle(1s);
    sim.run_for(1min);
    CHECK(sim.count(Status::Failed) == 0);
}

TEST_CASE("Direct copies: a hundred tag changes a second add less than a fifth to the datagrams") {
    const auto seed = GENERATE(from_range(seeds(1)));
    const std::size_t members = GENERATE(as<std::size_t>{}, 2, 5, 10, 50);
    IdleCluster sim{seed, members};
    const std::uint64_t before = sim.traffic(0).datagrams_sent;
    std::size_t direct = 0;
    for (int i = 0; i < 1000; ++i) {
        direct += sim.change(OwnChange::Tag);
        sim.run_for(10ms);
    }
    CAPTURE(members);
    CHECK(5 * direct <= sim.traffic(0).datagrams_sent - before - direct);
}

}  // namespace
}  // namespace muster::sim
