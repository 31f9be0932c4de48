// Failure detection: silent members are detected within the bounds, and healthy ones stay alive.
#include <set>

#include "agent/core/cluster/hold_out/flap_damper.h"
#include "swim/formulas.h"
#include "swim/wire/codec.h"
#include "tests/sim/recovery_checker.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

constexpr Duration off = 0s;

// Drops every membership update. Probes still succeed, over TCP if necessary.
void lose_gossip(Sim& sim) {
    sim.filter([](const SentDatagram& passage) { return gossips(passage.packet); });
}

void accuse(Sim& sim, HostId at, HostId accused, HostId by) {
    Bytes packet;
    swim::encode(swim::Suspect{sim.sees(at, accused).incarnation, sim.name(accused), sim.name(by)},
                 packet);
    sim.inject(at, sim.endpoint(by), packet);
}

TEST_CASE("Detection: all report a killed member failed within the lower and upper bounds") {
    const auto seed = GENERATE(from_range(seeds(5)));
    const std::size_t n = GENERATE(std::size_t{2}, std::size_t{3}, std::size_t{5}, std::size_t{12});
    CAPTURE(n);
    Sim sim{seed};
    sim.start(n);
    const auto victim = static_cast<HostId>(n - 1);
    const swim::Config& config = sim.config(0).swim;
    const Duration least = swim::suspicion_timeout(config.suspicion_mult, n, config.probe_interval);
    const TimePoint killed = sim.now();
    sim.kill(victim);
    sim.run_for(least - 1ms);
    CHECK(sim.count(victim, Status::Failed) == 0);
    CHECK(sim.run_until([&] { return sim.all_see(victim, Status::Failed); },
                        completeness_bound(n, config) - least));
    INFO("after " << std::chrono::duration<double>(sim.now() - killed).count() << " s");
    CHECK(sim.count(Status::Failed) == n - 1);
}

TEST_CASE("Suspicion: the timeout starts at its maximum, and confirmations shorten it") {
    // Five members: k = 2, from 24 s down to 4 s (docs/protocol/memberlist.md section 8.5).
    const auto [accusers, lifetime] = GENERATE(table<HostId, Duration>({
        {1, 24s},
        {2, 11381ms},
        {3, 4s},
        {4, 4s},  // beyond k: no further effect
    }));
    CAPTURE(accusers);
    Options options = lan();
    options.node.swim.push_pull_interval = off;
    options.node.swim.second_opinion = false;
    Sim sim{7, options};
    sim.start(6);
    sim.kill(5);
    sim.run_for(4min);  // until five entries remain, because n is the table size
    lose_gossip(sim);
    for (HostId by = 1; by <= accusers; ++by)
        accuse(sim, 0, 4, by == 4 ? 0 : by);
    accuse(sim, 0, 4, 1);  // a repeat by the first reporter is not a confirmation
    CHECK(sim.sees(0, 4).suspect);
    sim.run_for(lifetime - 1ms);
    CHECK(sim.sees(0, 4, Status::Alive));
    sim.run_for(2ms);
    CHECK(sim.sees(0, 4, Status::Failed));
}

TEST_CASE("Suspicion: a cluster too small for confirmations uses the minimum timeout") {
    Options options = lan();
    options.node.swim.push_pull_interval = off;
    Sim sim{7, options};
    sim.start(3);
    lose_gossip(sim);
    accuse(sim, 0, 2, 1);
    sim.run_for(4s - 1ms);
    CHECK(sim.sees(0, 2, Status::Alive));
    sim.run_for(2ms);
    CHECK(sim.sees(0, 2, Status::Failed));
}

TEST_CASE("Suspicion: a member that refutes in time is never declared dead") {
    const auto seed = GENERATE(from_range(seeds(5)));
    const std::uint32_t ahead = GENERATE(0U, 100U);  // added to the real incarnation
    CAPTURE(ahead);
    Options options = lan();
    options.node.cluster.hold_out = false;  // this many suspicions would cause a hold
    Sim sim{seed, options};
    sim.start(5);
    Random random(seed);
    for (int i = 0; i < 10; ++i) {
        const std::uint32_t accused = sim.node(4).incarnation() + ahead;
        Bytes packet;
        const auto by = static_cast<HostId>(random.below(4));
        swim::encode(swim::Suspect{accused, sim.name(4), sim.name(by)}, packet);
        const auto at = static_cast<HostId>(random.below(4));
        sim.inject(at, sim.endpoint(by), packet);
        CHECK(sim.sees(at, 4).suspect);
        // Without confirmations, the timeout is 24 s.
        CHECK(sim.run_until([&] { return !sim.sees(at, 4).suspect; }, 23s));
        CHECK(sim.node(4).incarnation() == accused + 1);
        sim.settle(repair);
    }
    CHECK(sim.count(Status::Failed) == 0);
    sim.settle(repair);
}

TEST_CASE("Suspicion: a member that missed a refutation gets it from the suspect") {
    Sim sim{GENERATE(from_range(seeds(5)))};
    sim.start(5);
    // n0 receives no membership updates until gossip and repair have finished.
    for (HostId other = 1; other < 5; ++other) {
        sim.block(0, other, Traffic::Streams);
        sim.block(other, 0, Traffic::Streams);
    }
    sim.filter(
        [](const SentDatagram& sent) { return sent.to == HostId{0} && gossips(sent.packet); });
    accuse(sim, 0, 4, 1);
    sim.run_for(11s);
    REQUIRE(sim.node(4).incarnation() >= 2);
    REQUIRE(sim.sees(0, 4).suspect);
    sim.filter({});
    sim.run_for(600ms);  // one notification and its response
    CHECK_FALSE(sim.sees(0, 4).suspect);
    sim.run_for(1min);
    CHECK(sim.count(4, Status::Failed) == 0);
}

TEST_CASE("Suspicion: a member that only heard of a suspicion notifies the suspect itself") {
    Sim sim{GENERATE(from_range(seeds(5)))};
    sim.start(5);
    sim.filter(
        [](const SentDatagram& sent) { return sent.to == HostId{0} && gossips(sent.packet); });
    sim.block(0, 4);
    std::size_t notifications = 0;
    sim.tap([&](const SentDatagram& sent) {
        notifications +=
            one_if(sent.from == 0 && sent.to == HostId{4} &&
                   carries<swim::Suspect>(sent.packet, [&](const swim::Suspect& suspect) {
                       return suspect.from == sim.name(0);
                   }));
    });
    for (HostId other = 1; other < 4; ++other)
        sim.block(0, other, Traffic::Streams);
    accuse(sim, 0, 4, 1);
    sim.run_for(6s);
    REQUIRE(sim.sees(0, 4).suspect);
    CHECK(notifications >= swim::min_suspect_notifications);
    sim.heal();
    sim.filter({});
    sim.run_for(1min);
    CHECK(sim.count(4, Status::Failed) == 0);
}

TEST_CASE("Suspicion: an unconfirmed one takes twice as long while other members respond") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool waits = GENERATE(true, false);
    CAPTURE(waits);
    Options options = lan();
    options.node.swim.second_opinion = waits;
    options.node.swim.accuse_first = false;
    options.node.swim.buddy_system = false;
    options.node.swim.push_pull_interval = off;
    Sim sim{seed, options};
    sim.start(5);
    // n0 never receives n4's refutation.
    sim.filter([](const SentDatagram& passage) {
        return passage.to == HostId{0} && gossips(passage.packet);
    });
    accuse(sim, 0, 4, 1);
    sim.run_for(24s + 1ms);
    CHECK(sim.sees(0, 4).suspect == waits);
    const bool confirmed = GENERATE(false, true);
    if (waits && confirmed) {
        accuse(sim, 0, 4, 2);
        sim.run_for(1s);
    } else if (waits) {
        sim.run_for(23s);
        CHECK(sim.sees(0, 4).suspect);
        sim.run_for(2s);
    }
    CHECK(sim.first(0, 4, Status::Failed) != never);
}

TEST_CASE("Suspicion: a member that learns of it by push/pull does not confirm it") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.accuse_first = false;
    options.node.swim.buddy_system = false;
    options.node.swim.push_pull_interval = off;
    Sim sim{seed, options};
    sim.start(5);
    // n0's gossip reaches no member, and n0 does not receive n4's refutation.
    sim.filter([](const SentDatagram& passage) {
        return gossips(passage.packet) &&
               (passage.from == 0 ||
                (passage.to == HostId{0} && carries<swim::Alive>(passage.packet)));
    });
    accuse(sim, 0, 4, 0);
    sim.run_for(12s);  // one confirmation would have expired the suspicion
    sim.join(1, {0});
    REQUIRE(sim.run_until([&] { return sim.sees(1, 4).suspect; }, 1s));
    sim.run_for(1s);
    CHECK(sim.sees(0, 4).suspect);
    CHECK(sim.sees(0, 4, Status::Alive));
}

TEST_CASE("Suspicion: an isolated member does not wait for confirmations") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const auto judged = [&](bool second_opinion) {
        Options options = lan();
        options.node.swim.second_opinion = second_opinion;
        Sim sim{seed, options};
        sim.start(5);
        sim.cut_off(0);
        sim.run_for(3min);
        std::vector<TimePoint> times;
        for (HostId other = 1; other < 5; ++other) {
            times.push_back(sim.first(0, other, Status::Failed));
            CHECK(times.back() != never);
        }
        return times;
    };
    CHECK(judged(true) == judged(false));
}

// The faults of the Rapid paper (Suresh et al., ATC 2018, section 7.2), at a smaller scale.
TEST_CASE("Holds: a member with a bad link is removed at most twice, and until it recovers") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const auto trouble = GENERATE(values<std::string>({"loses what it sends", "is sent", "flips"}));
    CAPTURE(trouble);
    constexpr HostId bad = 7;
    Sim sim{seed};
    sim.start(20);
    if (trouble == "flips") {
        sim.flip_host(bad, /*in=*/true, /*out=*/false, {20s, 20s, 4min});
    } else {
        const bool in = trouble == "is sent";
        sim.network().set_host_loss(bad, in ? 0.8 : 0, in ? 0 : 0.8);
    }
    sim.run_for(4min);
    for (HostId observer = 0; observer < 20; ++observer) {
        if (observer == bad)
            continue;
        CAPTURE(observer);
        CHECK(sim.sees(observer, bad, Status::Failed));
        std::size_t removals = 0;
        for (const ObservedEvent& seen : sim.events(observer)) {
            if (seen.event.kind == MemberEvent::Kind::Failed) {
                CHECK(seen.event.name == sim.name(bad));
                ++removals;
            }
        }
        CHECK(removals <= 2);
    }
    sim.network().set_host_loss(bad, 0, 0);
    sim.settle(1min);
}

TEST_CASE("Holds: few members are held out when many are degraded") {
    const auto seed = GENERATE(from_range(seeds(2)));
    constexpr HostId all = 30;
    constexpr HostId well = 20;
    Sim sim{seed};
    sim.start(all);
    for (HostId bad = well; bad < all; ++bad)
        sim.network().set_host_loss(bad, 0.8, 0);
    sim.run_for(4min);
    std::size_t most = 0;
    for (HostId observer = 0; observer < well; ++observer) {
        std::set<Bytes> held;
        for (const ObservedEvent& seen : sim.events(observer)) {
            if (seen.event.cause.kind == swim::CauseKind::Relapsing)
                held.insert(seen.event.name);
            else if (seen.event.kind == MemberEvent::Kind::Join)
                held.erase(seen.event.name);
            most = std::max(most, held.size());
        }
    }
    CHECK(most == cluster::outage_size(all) - 1);
}

TEST_CASE("Holds: no member is held out when all have to refute repeatedly") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(10);
    const Duration pause = 3s;
    for (Duration passed{}; passed < 3min; passed += pause) {
        for (HostId each = 0; each < sim.size(); ++each)
            accuse(sim, (each + 1) % 10, each, (each + 2) % 10);
        sim.run_for(pause);
    }
    std::size_t held = 0;
    for (HostId observer = 0; observer < sim.size(); ++observer)
        for (const ObservedEvent& seen : sim.events(observer))
            held += one_if(seen.event.cause.kind == swim::CauseKind::Relapsing);
    CHECK(held == 0);
}

TEST_CASE("Suspicion: a member paused past the timeout still receives the refutation first") {
    const auto seed = GENERATE(from_range(seeds(5)));
    const bool sleeps = GENERATE(true, false);
    CAPTURE(sleeps);
    Sim sim{seed};
    sim.start(5);
    sim.run_for(5s + Random(seed).below(Duration(1s)));
    // The maximum timeout is 24 s. The refutation is lost or still in flight.
    accuse(sim, 0, 4, 1);
    REQUIRE(sim.sees(0, 4).suspect);
    if (sleeps) {
        sim.suspend(0);
        sim.run_for(30s);
        sim.wake_up(0);
    } else {
        sim.leap(0, 30s);
    }
    CHECK(sim.sees(0, 4, Status::Alive));
    // Running for one probe interval is enough.
    CHECK(sim.run_until([&] { return !sim.sees(0, 4).suspect; }, 1s));
    CHECK(sim.sees(0, 4, Status::Alive));
    sim.settle(repair);
    CHECK(sim.count(4, Status::Failed) == 0);
}

TEST_CASE("Detection: packet loss does not make a healthy member fail") {
    const auto [n, loss] = GENERATE(table<std::size_t, double>({
        {5, 0.1},
        {20, 0.1},
        {5, 0.2},
        {12, 0.2},
        {5, 0.3},
        {20, 0.3},
    }));
    CAPTURE(n, loss);
    const auto run = seeds(2);
    std::size_t failed = 0;
    std::size_t suspected = 0;
    for (const std::uint64_t seed : run) {
        Sim sim{seed};
        sim.start(n);
        sim.set_loss(loss);
        sim.run_for(5min);
        for (HostId host = 0; host < n; ++host)
            suspected += sim.count(host, MemberEvent::Kind::Suspect);
        failed += sim.count(Status::Failed);
        sim.set_loss(0);
        sim.settle(repair);
    }
    CAPTURE(suspected, run.size());
    CHECK(failed == 0);
}

TEST_CASE("Detection: indirect probes get past a one-way block") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool relays = GENERATE(true, false);
    CAPTURE(relays);
    Options options = lan();
    options.node.swim.indirect_checks = relays ? 3 : 0;
    Sim sim{seed, options};
    sim.start(5);
    sim.block(0, 1, Traffic::Both);
    sim.run_for(2min);
    const std::size_t suspicions =
        sim.count(0, MemberEvent::Kind::Suspect) + sim.count(1, MemberEvent::Kind::Suspect);
    CHECK((suspicions == 0) == relays);
}

TEST_CASE("Detection: TCP pings keep a host alive whose UDP is blocked") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool stream_pings = GENERATE(true, false);
    CAPTURE(stream_pings);
    Options options = lan();
    options.node.swim.stream_pings = stream_pings;
    Sim sim{seed, options};
    sim.start(2);
    sim.block(0, 1, Traffic::Datagrams);
    sim.block(1, 0, Traffic::Datagrams);
    sim.run_for(2min);
    CHECK((sim.count(1, MemberEvent::Kind::Suspect) == 0) == stream_pings);
    CHECK((sim.count(Status::Failed) == 0) == stream_pings);
}

TEST_CASE("Awareness: nacks keep the score low when the probed member is dead") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool nacks = GENERATE(true, false);
    const auto profile = GENERATE(swim::Profile::Lan, swim::Profile::Wan);
    CAPTURE(nacks, static_cast<int>(profile));
    Options options = lan();
    options.node.swim = swim::profile_config(profile);
    Sim sim{seed, options};
    sim.start(5);
    if (!nacks)
        sim.filter([](const SentDatagram& passage) { return carries<swim::Nack>(passage.packet); });
    sim.kill(4);
    unsigned worst = 0;
    sim.watch([&](HostId host, const Effects&) { worst = std::max(worst, sim.health(host)); });
    sim.run_for(30 * sim.config(0).swim.probe_interval);
    CHECK(sim.all_see(4, Status::Failed));
    if (nacks)
        CHECK(worst == 0);
    else
        CHECK(worst >= 3);
}

TEST_CASE("Awareness: a host with inbound loss raises its score and does not harm the cluster") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(8);
    sim.network().set_host_loss(7, /*in=*/0.8, /*out=*/0.0);
    unsigned worst = 0;
    unsigned others = 0;
    sim.watch([&](HostId host, const Effects&) {
        unsigned& score = host == 7 ? worst : others;
        score = std::max(score, sim.health(host));
    });
    sim.run_for(3min);
    CHECK(worst >= 3);
    CHECK(others < worst);
    for (HostId observer = 0; observer < 7; ++observer)
        for (HostId subject = 0; subject < 7; ++subject)
            CHECK(sim.first(observer, subject, Status::Failed) == never);
    sim.network().set_host_loss(7, 0, 0);
    sim.run_for(1min);
    CHECK(sim.health(7) == 0);
    CHECK(sim.converged());
}

// Returns whether this is a buddy system packet: a ping plus a suspicion of its receiver.
bool is_buddy(const Sim& sim, const SentDatagram& passage, HostId accused) {
    swim::PacketReader reader;
    reader.decode(passage.packet);
    if (reader.messages().size() != 2)
        return false;
    const auto* ping = std::get_if<swim::Ping>(&reader.messages()[0]);
    const auto* suspect = std::get_if<swim::Suspect>(&reader.messages()[1]);
    return ping != nullptr && ping->node == sim.name(accused) && suspect != nullptr &&
           suspect->node == sim.name(accused) && suspect->from == sim.name(passage.from);
}

TEST_CASE("Suspicion: a probe of the suspect carries the suspect message") {
    Options options = lan();
    options.node.swim.push_pull_interval = off;
    options.node.swim.accuse_first = false;
    Sim sim{3, options};
    sim.start(5);
    // Only buddy packets deliver the suspicion, and n4 cannot refute it.
    sim.filter([&](const SentDatagram& passage) {
        return gossips(passage.packet) && !is_buddy(sim, passage, 4);
    });
    std::size_t told = 0;
    sim.tap([&](const SentDatagram& passage) {
        told += one_if(passage.from == 0 && passage.to == HostId{4} && is_buddy(sim, passage, 4));
    });
    accuse(sim, 0, 4, 1);
    sim.run_for(12s);
    CHECK(told >= 1);
    CHECK(sim.node(4).incarnation() == 2);
    CHECK(sim.node(4).stats().refutations >= 1);
}

TEST_CASE("Suspicion: the suspect is notified first") {
    const auto seed = GENERATE(from_range(seeds(5)));
    Sim sim{seed};
    sim.start(6);
    sim.cut_off(5);
    std::vector<std::vector<HostId>> told(6);  // per reporter, the recipients of its suspicion
    sim.tap([&](const SentDatagram& passage) {
        const bool own = carries<swim::Suspect>(passage.packet, [&](const swim::Suspect& suspect) {
            return suspect.node == sim.name(5) && suspect.from == sim.name(passage.from);
        });
        if (own && passage.to)
            told[passage.from].push_back(*passage.to);
    });
    sim.run_until([&] { return sim.count(5, MemberEvent::Kind::Suspect) >= 5; }, 20s);
    std::size_t accusers = 0;
    for (HostId host = 0; host < 5; ++host) {
        for (const ObservedEvent& seen : sim.events(host)) {
            if (seen.event.kind == MemberEvent::Kind::Suspect && seen.event.name == sim.name(5) &&
                seen.event.cause.kind == swim::CauseKind::ProbeFailed) {
                ++accusers;
                CAPTURE(host);
                REQUIRE_FALSE(told[host].empty());
                CHECK(told[host].front() == 5);
            }
        }
    }
    CHECK(accusers >= 1);
}

TEST_CASE("Suspicion: the suspect is notified repeatedly until it refutes") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.push_pull_interval = off;
    options.node.swim.buddy_system = false;
    Sim sim{seed, options};
    sim.start(5);
    sim.cut_off(4);
    const auto suspected = [&] { return sim.count(4, MemberEvent::Kind::Suspect) > 0; };
    REQUIRE(sim.run_until(suspected, 5s));
    // The first suspect messages were lost. From now on only the reporter sends any.
    sim.run_for(1s);
    sim.filter([&](const SentDatagram& passage) {
        return passage.to == HostId{4} && gossips(passage.packet) && !is_buddy(sim, passage, 4);
    });
    sim.heal();
    sim.run_for(15s);
    CHECK(sim.count(4, Status::Failed) == 0);
    CHECK(sim.node(4).stats().refutations >= 1);
}

// A cron job may do this. A higher incarnation with no change would look like a refutation.
TEST_CASE("Holds: setting the same tags repeatedly does not count as refuting") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed};
    sim.start(5);
    sim.set_tags(1, {{"load", "low"}});
    sim.settle(repair);
    const std::uint32_t incarnation = sim.node(1).incarnation();
    for (int i = 0; i < 60; ++i) {
        const auto request = sim.set_tags(1, {{"load", "low"}});
        REQUIRE(request);
        sim.run_for(5s);
        CHECK(sim.outcome(*request) != nullptr);
    }
    CHECK(sim.count(1, Status::Failed) == 0);
    CHECK(sim.node(1).incarnation() == incarnation);
}

}  // namespace
}  // namespace muster::sim
