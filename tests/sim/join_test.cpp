// Joins in every direction, seeds, and clusters that must not merge.
// Schedule S4 is in docs/internals/detection.md.
#include "swim/wire/codec.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

TEST_CASE("Joins: members converge after joining in either direction, in a chain or at once") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const HostId count = GENERATE(2U, 3U, 8U);
    const std::string way = GENERATE("all to the first", "the first to all", "a chain");
    CAPTURE(count, way);
    Sim sim{seed};
    for (HostId host = 0; host < count; ++host)
        sim.boot(sim.add());
    for (HostId host = 1; host < count; ++host)
        if (way == "all to the first")
            sim.join(host, {0});
        else if (way == "the first to all")
            sim.join(0, {host});
        else
            sim.join(host, {host - 1});
    sim.settle(repair);
    for (HostId host = 0; host < count; ++host) {
        CHECK(sim.node(host).member_count() == count);
        CHECK(sim.count(host, MemberEvent::Kind::Join) == count);
        CHECK(sim.count(host, Status::Failed) == 0);
    }
}

TEST_CASE("Joins: 100 members that join one seed together know each other ahead of gossip") {
    const auto seed = GENERATE(from_range(seeds(2)));
    constexpr HostId count = 100;
    Sim sim{seed};
    sim.boot(sim.add());
    for (HostId host = 1; host < count; ++host) {
        sim.boot(sim.add());
        sim.join(host, {0});
        sim.run_for(2ms);
    }
    sim.run_for(200ms);
    for (HostId host = 0; host < count; ++host)
        CHECK(sim.count(host, MemberEvent::Kind::Join) == count);
}

TEST_CASE("Joins: the result has the number of members reached and the errors for the rest") {
    Sim sim{1};
    sim.start(3);
    const HostId newcomer = sim.add();
    const HostId absent = sim.add();
    sim.boot(newcomer);
    const RequestId request = sim.join(newcomer, {0, absent, 2});
    sim.run_until([&] { return sim.outcome(request) != nullptr; }, 60s);
    const RequestDone* done = sim.outcome(request);
    REQUIRE(done != nullptr);
    CHECK_THAT(done->error, Catch::Equals(""));
    CHECK(done->succeeded == 2);
    REQUIRE(done->failures.size() == 1);
    CHECK(done->failures[0].peer == sim.endpoint(absent));
    CHECK_THAT(done->failures[0].error, Catch::Contains("connection refused"));
}

TEST_CASE("Joins: joining unreachable members fails within the stream timeout") {
    Sim sim{1};
    sim.start(2);
    const HostId newcomer = sim.add();
    sim.boot(newcomer);
    sim.block(newcomer, 0);
    sim.block(1, newcomer);
    const RequestId request = sim.join(newcomer, {0, 1});
    CHECK(sim.run_until([&] { return sim.outcome(request) != nullptr; }, 21s));
    REQUIRE(sim.outcome(request) != nullptr);
    CHECK_FALSE(sim.outcome(request)->error.empty());
    CHECK(sim.outcome(request)->succeeded == 0);
    CHECK(sim.outcome(request)->failures.size() == 2);
    CHECK(sim.node(newcomer).member_count() == 1);
}

TEST_CASE("Joins: a join that reaches only the node itself fails, at any of its addresses") {
    Sim sim{1};
    const HostId host = sim.add();
    const Endpoint alias = sim.add_address(host);
    sim.boot(host);
    const RequestId request = sim.join_endpoints(host, {sim.endpoint(host), alias});
    REQUIRE(sim.run_until([&] { return sim.outcome(request) != nullptr; }, 30s));
    CHECK(sim.outcome(request)->succeeded == 0);
    CHECK_FALSE(sim.outcome(request)->error.empty());
    REQUIRE(sim.outcome(request)->failures.size() == 1);
    CHECK(sim.outcome(request)->failures[0].peer == alias);
    CHECK_THAT(sim.outcome(request)->failures[0].error, Catch::Contains("leads back"));
    CHECK(sim.node(host).member_count() == 1);

    // Another member among the seeds makes it succeed.
    const HostId other = sim.add();
    sim.boot(other);
    const RequestId both = sim.join_endpoints(host, {alias, sim.endpoint(other)});
    REQUIRE(sim.run_until([&] { return sim.outcome(both) != nullptr; }, 30s));
    CHECK(sim.outcome(both)->succeeded == 1);
    CHECK_THAT(sim.outcome(both)->error, Catch::Equals(""));
    sim.settle(repair);
}

TEST_CASE("Joins: a join between two hosts with the same name reports the conflict") {
    Sim sim{1};
    const HostId first = sim.add();
    const HostId second = sim.add();
    sim.config(second).swim.name = sim.name(first);
    sim.set_seeds(second, {first});
    sim.boot(first);
    sim.boot(second);
    sim.run_for(10s);
    REQUIRE(sim.node(second).unreachable_seeds().size() == 1);
    CHECK_THAT(sim.node(second).unreachable_seeds()[0].error,
               Catch::Contains("the agent at that address has this agent's name"));
}

TEST_CASE("Joins: a second host that claims a name is reported and changes nothing") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(4);
    const HostId impostor = sim.add();
    sim.config(impostor).swim.name = sim.name(1);
    const Seen before = sim.sees(0, 1);
    sim.boot(impostor);
    sim.join(impostor, {0});
    sim.run_for(2min);
    for (const HostId observer : {0U, 2U, 3U}) {
        CAPTURE(observer);
        CHECK(sim.sees(observer, 1, Status::Alive));
        CHECK(sim.sees(observer, 1).endpoint == sim.endpoint(1));
        CHECK(sim.sees(observer, 1).incarnation == before.incarnation);
    }
    CHECK(sim.count(1, Status::Failed) == 0);
    REQUIRE_FALSE(sim.host(0).conflicts.empty());
    CHECK(sim.host(0).conflicts[0].name == sim.name(1));
    CHECK(sim.host(0).conflicts[0].ours == sim.endpoint(1));
    CHECK(sim.host(0).conflicts[0].other == sim.endpoint(impostor));
}

TEST_CASE("Joins: a failed member's reused address never merges a foreign cluster (S4)") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(3);
    const HostId lost = 2;
    sim.kill(lost);
    // Gossip to the dead ends and SWIM reaps the member. Only the reconnect list still has it.
    sim.run_for(3min);

    const HostId foreign = sim.add();
    const HostId foreign_peer = sim.add();
    sim.move_to_address_of(foreign, lost);
    sim.boot(foreign);
    sim.boot(foreign_peer);
    sim.join(foreign, {foreign_peer});
    std::size_t tries = 0;
    sim.tap([&](const SentDatagram& passage) {
        tries += one_if(passage.from < lost && passage.to == foreign &&
                        carries<swim::Ping>(
                            passage.packet,
                            [&](const swim::Ping& ping) { return ping.node == sim.name(lost); }));
    });
    sim.run_for(40min);
    CHECK(tries >= 2);
    for (const HostId host : {0U, 1U}) {
        CHECK(sim.node(host).member_count() == 3);
        CHECK(sim.sees(host, lost, Status::Failed));
        CHECK(sim.sees(host, foreign, Status::None));
        CHECK(sim.sees(host, foreign_peer, Status::None));
    }
    CHECK(sim.node(foreign).member_count() == 2);
    CHECK(sim.node(foreign_peer).member_count() == 2);
}

TEST_CASE("Joins: silent seeds are resolved and retried until a member is reached") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    const HostId first = sim.add();
    const HostId late = sim.add();
    sim.set_seeds(first, {first, late});
    sim.boot(first);
    sim.run_for(40s);
    CHECK(sim.host(first).resolve_count >= 2);
    CHECK(sim.node(first).member_count() == 1);
    CHECK_FALSE(sim.node(first).unreachable_seeds().empty());
    sim.boot(late);
    sim.settle(repair);
}

// Each half reaches one seed. It has never seen the other half, so it has no missing members.
TEST_CASE("Joins: halves that start partitioned, each with its own seed, merge") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    for (int i = 0; i < 6; ++i)
        sim.add();
    sim.partition({0, 1, 2}, {3, 4, 5});
    for (HostId host = 0; host < 6; ++host) {
        sim.set_seeds(host, {0, 3});
        sim.boot(host);
    }
    sim.run_for(GENERATE(10s, 10min));
    sim.heal();
    sim.settle(10min);
}

TEST_CASE("Joins: seeds are resolved for as long as the node runs, but rarely") {
    const auto seed = GENERATE(from_range(seeds(1)));
    Options options = lan();
    options.node.cluster.retry_max = 10min;
    Sim sim{seed, options};
    for (int i = 0; i < 3; ++i)
        sim.add();
    for (HostId host = 0; host < 3; ++host) {
        sim.set_seeds(host, {0, 1, 2});
        sim.boot(host);
    }
    sim.settle(repair);
    sim.run_for(2min);
    std::uint64_t resolved = sim.host(0).resolve_count;
    sim.run_for(25min);
    CHECK(sim.host(0).resolve_count - resolved >= 16);  // every 45 to 90 s
    CHECK(sim.host(0).resolve_count - resolved <= 34);

    // All but one move to new addresses, which only the resolver knows.
    for (const HostId host : {1U, 2U}) {
        sim.kill(host);
        sim.move(host);
    }
    sim.run_for(3min);
    for (HostId host = 0; host < 3; ++host)
        sim.set_seeds(host, {0, 1, 2});
    CHECK(sim.host(0).resolve_count > resolved);
    for (const HostId host : {1U, 2U}) {
        sim.set_seeds(host, {});
        sim.boot(host);
    }
    sim.settle(30min);
    sim.run_for(25min);
    resolved = sim.host(0).resolve_count;
    sim.run_for(25min);
    CHECK(sim.host(0).resolve_count - resolved <= 34);
}

TEST_CASE("Joins: silent seeds do not delay a live one") {
    Sim sim{GENERATE(from_range(seeds(3)))};
    sim.start(1);
    const HostId joiner = sim.add();
    Hosts list;
    while (list.size() < 40)
        list.push_back(sim.add());
    sim.partition({0, joiner}, list);
    list.push_back(0);
    sim.set_seeds(joiner, list);
    sim.boot(joiner);
    CHECK(sim.run_until([&] { return sim.sees(joiner, 0, Status::Alive); }, 1s));
}

TEST_CASE("Joins: opens at most 256 streams to silent addresses, and tries them all") {
    Sim sim{1};
    sim.start(1);
    Hosts silent;
    while (silent.size() < 300)
        silent.push_back(sim.add());
    sim.cut_off(0);
    std::size_t opened = 0;
    sim.watch(
        [&](HostId /*host*/, const Effects& effects) { opened += effects.wire.opens.size(); });
    const RequestId request = sim.join(0, silent);
    sim.run_for(9s);
    CHECK(opened == 256);
    sim.run_for(15s);
    REQUIRE(sim.outcome(request) != nullptr);
    CHECK(sim.outcome(request)->failures.size() == 300);
}

TEST_CASE("Rejoin: silent members do not delay a live one") {
    Options options = lan();
    options.disks = true;
    Sim sim{GENERATE(from_range(seeds(3))), options};
    sim.start(20);
    sim.run_for(2s);
    for (HostId host = 2; host < 20; ++host)
        sim.crash(host);
    sim.restart(0);
    CHECK_FALSE(sim.node(0).serves_view());
    CHECK(sim.run_until([&] { return sim.node(0).serves_view(); }, 900ms));
}

TEST_CASE("JoinCoordinator: a new node serves its view unless it waits for another seed") {
    const bool is_own_seed = GENERATE(false, true);
    Sim sim{1};
    const HostId host = sim.add();
    sim.set_seeds(host, {is_own_seed ? host : sim.add()});
    sim.boot(host);
    sim.run_for(1s);
    CHECK(sim.node(host).serves_view() == is_own_seed);
    sim.run_for(1min);
    CHECK(sim.node(host).serves_view() == is_own_seed);
    sim.set_tags(host, {{"svc.web", "80/up"}});
    sim.run_for(1s);
    CHECK(sim.node(host).serves_view());
}

TEST_CASE("JoinCoordinator: the last survivor serves its view after a bounded wait") {
    Options options = lan();
    options.disks = true;
    Sim sim{1, options};
    sim.start(2);
    sim.run_for(2s);
    sim.set_seeds(0, GENERATE(Hosts{}, Hosts{0}, Hosts{0, 1}));
    if (GENERATE(false, true)) {
        sim.leave(0);
        sim.run_for(15s);
    }
    sim.crash(1);
    sim.restart(0);
    sim.run_for(9s);
    CHECK_FALSE(sim.node(0).serves_view());
    sim.run_for(2s);
    CHECK(sim.node(0).serves_view());
}

TEST_CASE("Joins: clusters with different labels stay separate") {
    Options options = lan();
    options.label = "blue";
    Sim sim{1, options};
    sim.start(4);
    const std::string label = GENERATE("", "green", "blu", "blue");
    CAPTURE(label);
    Bytes packet;
    if (!label.empty())
        packet = "\xf4" + Bytes(1, static_cast<char>(label.size())) + label;
    swim::encode(swim::Suspect{1, sim.name(3), sim.name(1)}, packet);
    sim.arrive(0, sim.endpoint(1), packet);
    CHECK(sim.sees(0, 3).suspect == (label == "blue"));
    sim.settle(repair);
    sim.kill(3);
    CHECK(sim.run_until([&] { return sim.all_see(3, Status::Failed); }, 60s));
}

}  // namespace
}  // namespace muster::sim
