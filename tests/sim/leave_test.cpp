// Graceful and forced leaves, and how other members see them.
#include <map>

#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

// Twice the broadcast timeout, plus the propagation delay.
constexpr Duration leave_bound = 11s;

bool done(const Sim& sim, RequestId request) {
    return sim.outcome(request) != nullptr;
}

TEST_CASE("Leave: all members see a leave and no failure, and the process exits") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const HostId count = GENERATE(1U, 2U, 5U, 12U);
    CAPTURE(count);
    Sim sim{seed};
    sim.start(count);
    const HostId leaver = count - 1;
    std::map<HostId, TimePoint> heard;
    sim.tap([&](const SentDatagram& passage) {
        if (passage.to && carries<swim::User>(passage.packet))
            heard.emplace(*passage.to, passage.at);
    });
    const RequestId request = sim.leave(leaver);
    CHECK(sim.run_until([&] { return sim.process(leaver) == ProcessState::Left; }, leave_bound));
    REQUIRE(done(sim, request));
    CHECK(sim.outcome(request)->error.empty());
    CHECK(sim.sees(leaver, leaver, Status::Left));
    // A member that missed the gossiped intent gets it by push/pull.
    CHECK(sim.run_until([&] { return sim.all_see(leaver, Status::Left); }, 2min));
    sim.run_for(1min);
    CHECK(sim.all_see(leaver, Status::Left));
    CHECK(sim.converged());
    for (HostId observer = 0; observer < leaver; ++observer) {
        const TimePoint failed = sim.first(observer, leaver, Status::Failed);
        const auto intent = heard.find(observer);
        CHECK((failed == never || intent == heard.end() || failed < intent->second + 10ms));
    }
}

TEST_CASE("Leave: changing tags or drain state during a leave does not undo it") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const std::string what = GENERATE("tags", "drain", "end of a drain");
    const Duration after = GENERATE(100ms, 300ms, 600ms, 900ms);
    CAPTURE(what, after.count());
    Sim sim{seed};
    sim.start(5);
    if (what == "end of a drain") {
        sim.drain(4, 10s);
        sim.run_for(10s - after);
    }
    const RequestId leave = sim.leave(4);
    sim.run_for(after);
    if (sim.running(4) && what == "tags") {
        const auto request = sim.set_tags(4, {{"role", "late"}});
        REQUIRE(request);
        CHECK(sim.run_until([&] { return done(sim, *request); }, 1s));
    } else if (sim.running(4) && what == "drain") {
        sim.drain(4, 10s);
    }
    CHECK(sim.run_until([&] { return done(sim, leave); }, leave_bound));
    sim.run_for(2min);
    CHECK(sim.all_see(4, Status::Left));
    CHECK(sim.count(4, Status::Failed) == 0);
}

TEST_CASE("Leave: all members can leave at once") {
    Sim sim{1};
    sim.start(5);
    for (HostId host = 0; host < 5; ++host)
        sim.leave(host);
    sim.run_for(leave_bound);
    for (HostId host = 0; host < 5; ++host)
        CHECK(sim.process(host) == ProcessState::Left);
}

TEST_CASE("Leave: if all packets are lost, it completes in time and peers see a failure") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(5);
    sim.cut_off(4);
    const RequestId request = sim.leave(4);
    CHECK(sim.run_until([&] { return sim.process(4) == ProcessState::Left; }, leave_bound + 1s));
    CHECK(done(sim, request));
    CHECK(sim.run_until([&] { return sim.all_see(4, Status::Failed); }, 40s));
}

TEST_CASE("Leave: it completes in time even if it is never broadcast") {
    Options options = lan();
    options.node.swim.gossip_interval = 0s;
    options.node.swim.probe_interval = 0s;
    Sim sim{1, options};
    for (HostId host = 0; host < 2; ++host)
        sim.boot(sim.add());
    sim.join(1, {0});
    sim.settle(repair);
    const RequestId request = sim.leave(1);
    CHECK(sim.run_until([&] { return sim.process(1) == ProcessState::Left; }, leave_bound + 1s));
    CHECK(done(sim, request));
}

TEST_CASE("Leave: push/pull spreads a leave that only one member received") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(5);
    // The leave intent reaches one member, whose gossip is dropped.
    std::optional<HostId> heard;
    sim.filter([&](const SentDatagram& passage) {
        const bool intent = carries<swim::User>(passage.packet);
        if (passage.from == 4 && intent && !heard) {
            heard = passage.to;
            return false;
        }
        return intent || gossips(passage.packet);
    });
    sim.leave(4);
    CHECK(sim.run_until([&] { return sim.process(4) == ProcessState::Left; }, leave_bound + 1s));
    REQUIRE(heard.has_value());
    REQUIRE(sim.sees(*heard, 4, Status::Leaving));
    CHECK(sim.run_until([&] { return sim.all_see(4, Status::Left); }, 5min));
}

TEST_CASE("Leave: a member that missed the gossip gets it from the leaver before it returns") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.cluster.leave_propagate_delay = 1s;
    Sim sim{seed, options};
    sim.start(5);
    // The leaver drains its queue in a few intervals, and exits a second later.
    const TimePoint begin = sim.now();
    sim.filter([&](const SentDatagram& passage) {
        const bool last_word = passage.from == 4 && sim.now() - begin > 1s;
        return passage.to == 0 && !last_word &&
               (gossips(passage.packet) || carries<swim::User>(passage.packet));
    });
    sim.leave(4);
    REQUIRE(sim.run_until([&] { return sim.process(4) == ProcessState::Left; }, leave_bound));
    sim.run_for(100ms);
    CHECK(sim.sees(0, 4, Status::Left));
    CHECK(sim.count(4, Status::Failed) == 0);
}

TEST_CASE("Leave: force-leave marks a failed member left everywhere, and prune erases it") {
    const auto seed = GENERATE(from_range(seeds(1)));
    const bool prune = GENERATE(false, true);
    const bool still_on_the_wire = GENERATE(true, false);
    CAPTURE(prune, still_on_the_wire);
    Sim sim{seed};
    sim.start(5);
    sim.kill(4);
    REQUIRE(sim.run_until([&] { return sim.all_see(4, Status::Failed); }, 40s));
    sim.run_for(still_on_the_wire ? 1s : 3min);
    const RequestId request = sim.force_leave(0, sim.name(4), prune);
    const Status then = prune ? Status::None : Status::Left;
    REQUIRE(sim.run_until([&] { return done(sim, request); }, 6s));
    CHECK(sim.outcome(request)->error.empty());
    if (prune && !sim.all_see(4, then)) {
        // A prune spreads only by gossip, so repeat it for members that missed it.
        sim.force_leave(0, sim.name(4), prune);
    }
    CHECK(sim.run_until([&] { return sim.all_see(4, then); }, repair));
    sim.run_for(3min);
    CHECK(sim.all_see(4, then));
    // It rejoins after a restart.
    sim.boot(4);
    sim.join(4, {1});
    sim.settle(repair);
}

TEST_CASE("Leave: a live member refutes a force-leave") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool prune = GENERATE(false, true);
    CAPTURE(prune);
    Sim sim{seed};
    sim.start(5);
    sim.force_leave(0, sim.name(4), prune);
    CHECK(sim.sees(0, 4, Status::Leaving));
    sim.settle(repair);
    sim.run_for(1min);
    CHECK(sim.converged());
    CHECK(sim.count(4, Status::Left) == 0);
}

TEST_CASE("Leave: left members are never retried, and failed members always are") {
    Sim sim{1};
    sim.start(4);
    sim.leave(2);
    sim.run_for(15s);
    sim.kill(3);
    sim.run_for(15min);  // the search takes over after ten minutes
    std::vector<std::size_t> tries(4, 0);
    sim.tap([&](const SentDatagram& passage) {
        for (HostId host = 2; host < 4; ++host) {
            tries[host] += carries<swim::Ping>(passage.packet, [&](const swim::Ping& ping) {
                return ping.node == sim.name(host);
            });
        }
    });
    sim.run_for(40min);
    CHECK(tries[2] == 0);
    // Each of the two remaining members pings it every 3 s, and about twice an hour besides.
    CHECK(tries[3] >= 1590);
    CHECK(tries[3] < 1620);

    // Pruning stops the retries.
    sim.force_leave(0, sim.name(3), /*prune=*/true);
    sim.run_for(10s);
    tries[3] = 0;
    sim.run_for(30min);
    CHECK(tries[3] == 0);
}

// This profile sends only two copies. At most one may go to the dead member.
TEST_CASE("Leave: it is seen as a leave even if another member has just crashed") {
    std::size_t misunderstood = 0;
    for (const std::uint64_t seed : seeds(20)) {
        Options options = lan();
        options.node.swim = swim::profile_config(swim::Profile::Local);
        Sim sim{seed, options};
        sim.start(3);
        sim.kill(2);
        REQUIRE(sim.run_until([&] { return sim.all_see(2, Status::Failed); }, 1min));
        sim.run_for(100ms);
        sim.leave(0);
        sim.run_for(10s);
        misunderstood += one_if(!sim.sees(1, 0, Status::Left));
    }
    CHECK(misunderstood == 0);
}

}  // namespace
}  // namespace muster::sim
