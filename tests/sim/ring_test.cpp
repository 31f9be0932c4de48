// Rings on whole nodes converge, and equal fingerprints mean equal owners (docs/ring.md).
#include <map>
#include <set>

#include "agent/core/cluster/hold_out/flap_damper.h"
#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/core/ring/ring.h"
#include "agent/core/ring/rings.h"
#include "agent/core/ring/status.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using ring::MemberSet;

constexpr Duration settle = 3s;
// The time to converge after the last membership change, if no member is held out.
constexpr Duration quiet = 5 * settle + 2s;

const MemberSet& used(const Sim& sim, HostId host) {
    return *sim.node(host).rings().all().front().in_use();
}

bool in_ring(const Sim& sim, HostId observer, HostId subject) {
    return used(sim, observer).find(sim.name(subject)) != ring::no_rank;
}

std::uint32_t weight(const Sim& sim, HostId observer, HostId subject) {
    const std::uint32_t rank = used(sim, observer).find(sim.name(subject));
    return rank == ring::no_rank ? 0 : used(sim, observer).members()[rank].weight;
}

// Returns the fingerprints of all running hosts.
std::set<std::uint64_t> fingerprints(const Sim& sim) {
    std::set<std::uint64_t> all;
    for (HostId host = 0; host < sim.size(); ++host)
        if (sim.running(host))
            all.insert(used(sim, host).fingerprint());
    return all;
}

// Returns the owners of some keys: the first owner, and three owners in distinct zones.
std::vector<Bytes> answers(const ring::SharedMembers& set) {
    const auto ring = ring::Ring::build(set);
    REQUIRE(ring);
    std::vector<Bytes> all;
    std::vector<std::uint32_t> owners;
    for (int i = 0; i < 20; ++i) {
        (*ring)->owners("key " + std::to_string(i), {3, /*distinct_zones=*/true}, owners);
        for (const std::uint32_t rank : owners)
            all.push_back(set->members()[rank].name);
        all.emplace_back("/");
    }
    return all;
}

// Builds every ring that any host adopts, and checks that equal fingerprints give equal owners.
struct OwnerChecker {
    explicit OwnerChecker(World& world) {
        world.watch([this](HostId host, const Effects& effects) {
            for (const ring::Change& adoption : effects.ring_changes) {
                ++adoptions[host];
                const auto known = told.find(adoption.after->fingerprint());
                const std::vector<Bytes> now = answers(adoption.after);
                if (known == told.end()) {
                    told.emplace(adoption.after->fingerprint(), now);
                } else {
                    contradictions += one_if(known->second != now);
                    ++compared;
                }
            }
        });
    }

    std::map<std::uint64_t, std::vector<Bytes>> told;
    std::map<HostId, std::size_t> adoptions;
    std::size_t compared = 0;
    std::size_t contradictions = 0;
};

Options small_rings() {
    Options options = lan();
    ring::RingConfig ring_config;
    ring_config.placement.vnodes = 16;
    options.node.rings = {ring_config};
    return options;
}

TEST_CASE("Ring: a restarted agent's ring is empty until it joins, and then complete") {
    Sim sim{1};
    sim.start(5);
    sim.run_for(1min);
    const std::uint64_t before = used(sim, 3).fingerprint();
    sim.set_seeds(3, {0, 1});
    sim.restart(3);
    CHECK(sim.node(3).rings().waits_for_join());
    CHECK(used(sim, 3).members().empty());
    sim.run_for(5s);
    CHECK_FALSE(sim.node(3).rings().waits_for_join());
    CHECK(used(sim, 3).fingerprint() == before);
    CHECK(sim.node(3).rings().all().front().changes() == 1);
}

TEST_CASE("Ring: an agent that reaches no seed has no ring until another member finds it") {
    Sim sim{1};
    sim.add();
    sim.add();
    sim.set_seeds(0, {1});
    sim.set_seeds(1, {0});
    sim.boot(0);
    sim.run_for(5s);
    CHECK(sim.node(0).rings().waits_for_join());
    sim.boot(1);
    REQUIRE(sim.run_until([&] { return !sim.node(0).rings().waits_for_join(); }, 2s));
    CHECK(sim.run_until([&] { return in_ring(sim, 0, 1); }, 1s));
}

TEST_CASE("Ring: a new agent whose seed stays down owns no key") {
    Sim sim{1};
    sim.add();
    sim.add();
    sim.set_seeds(0, {1});
    sim.boot(0);
    sim.run_for(1min);
    CHECK(used(sim, 0).members().empty());
}

TEST_CASE("Ring: all agents have the same ring once membership is stable") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(6);
    sim.run_for(quiet);
    CHECK(fingerprints(sim).size() == 1);
    CHECK(used(sim, 0).members().size() == 6);

    REQUIRE(sim.set_tags(1, {{"weight", "3"}, {"zone", "a"}}));
    sim.kill(5);
    REQUIRE(sim.run_until([&] { return sim.all_see(5, Status::Failed); }, 1min));
    sim.run_for(quiet);
    CHECK(fingerprints(sim).size() == 1);
    CHECK(used(sim, 0).members().size() == 5);
    CHECK(weight(sim, 4, 1) == 3);

    sim.drain(2, Duration::max());
    const HostId late = sim.add();
    sim.boot(late);
    sim.join(late, {0});
    sim.leave(3);
    sim.run_for(15s + quiet);
    CHECK(fingerprints(sim).size() == 1);
    CHECK(used(sim, late).members().size() == 5);
    CHECK(weight(sim, late, 2) == 0);
    CHECK_FALSE(in_ring(sim, 0, 3));
}

TEST_CASE("Ring: a member owns no keys once it begins to leave") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(5);
    sim.run_for(quiet);
    REQUIRE(in_ring(sim, 0, 4));
    sim.leave(4);
    CHECK(sim.run_until(
        [&] { return sim.sees(0, 4).status == Status::Leaving && !in_ring(sim, 0, 4); }, 10s));
}

TEST_CASE("Ring: equal fingerprints give equal owners under churn") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Options options = small_rings();
    options.disks = true;
    Sim sim{seed, options};
    OwnerChecker answers(sim);
    sim.start(8);
    // One host has a different configuration.
    sim.config(7).rings.front().placement.vnodes = 15;
    Random chance(seed);
    for (int step = 0; step < 40; ++step) {
        const auto host = static_cast<HostId>(chance.below(std::uint64_t{8}));
        switch (chance.below(std::uint64_t{4})) {
            case 0:
                sim.restart(host);
                break;
            case 1:
                if (sim.running(host)) {
                    sim.set_tags(host, {{"weight", std::to_string(chance.below(std::uint64_t{5}))},
                                        {"zone", std::to_string(host % 3)}});
                }
                break;
            case 2:
                if (sim.running(host)) {
                    sim.drain(host, sim.node(host).draining() ? std::nullopt
                                                              : std::optional(Duration::max()));
                }
                break;
            default:
                sim.set_loss(0.05 * static_cast<double>(chance.below(std::uint64_t{4})));
        }
        sim.run_for(chance.below(Duration(8s)) + 100ms);
    }
    CHECK(answers.contradictions == 0);
    CHECK(answers.told.size() > 20);
    CHECK(answers.compared > 50);
    sim.set_loss(0);
    sim.settle(cluster::max_hold_time + repair);
    sim.run_for(quiet);
    const HostId other = 7;  // its fingerprint always differs
    std::set<std::uint64_t> agreed;
    for (HostId host = 0; host < other; ++host)
        agreed.insert(used(sim, host).fingerprint());
    CHECK(agreed.size() == 1);
    if (used(sim, other).placement().vnodes == 15)
        CHECK(used(sim, other).fingerprint() != *agreed.begin());
}

TEST_CASE("Ring: the first member to restart does not immediately own every key") {
    Options options = small_rings();
    options.disks = true;
    Sim sim{1, options};
    sim.start(3);
    sim.run_for(quiet);
    for (HostId host = 0; host < 3; ++host)
        sim.kill(host);
    sim.boot(0);
    sim.run_for(8s);
    CHECK(sim.node(0).rings().waits_for_join());
    sim.boot(1);
    sim.run_for(8s);
    CHECK_FALSE(sim.node(0).rings().waits_for_join());
    CHECK(used(sim, 0).members().size() == 2);
}

TEST_CASE("Ring: a flapping member is held out of every ring until it is stable") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, small_rings()};
    OwnerChecker answers(sim);
    sim.start(6);
    // The first failure causes no hold.
    sim.pause(5);
    REQUIRE(sim.run_until([&] { return sim.all_see(5, Status::Failed); }, 1min));
    sim.resume(5);
    sim.settle(10s);
    sim.run_for(settle + 2s);
    const std::size_t failures = sim.count(5, MemberEvent::Kind::Failed);
    const std::map<HostId, std::size_t> before = answers.adoptions;
    // It pauses for longer than the suspicion timeout, and then runs for a few seconds.
    for (int i = 0; i < 5; ++i) {
        sim.pause(5);
        REQUIRE(sim.run_until([&] { return sim.all_see(5, Status::Failed); }, 1min));
        sim.run_for(settle + 2s);
        CHECK_FALSE(in_ring(sim, 0, 5));
        sim.resume(5);
        sim.run_for(6s);
        // It is alive in SWIM, but still reported failed.
        CHECK(sim.sees(0, 5, Status::Failed));
        CHECK(sim.node(0).member("n5")->held_until.has_value());
        CHECK_FALSE(in_ring(sim, 0, 5));
    }
    for (HostId host = 0; host < 5; ++host)
        CHECK(answers.adoptions[host] == before.at(host) + 1);
    CHECK(sim.count(5, MemberEvent::Kind::Failed) == failures + 5);  // once for each of the others
    // Once it is stable, all members release it and agree.
    sim.settle(cluster::max_hold_time + repair);
    sim.run_for(quiet);
    CHECK(in_ring(sim, 0, 5));
    CHECK(fingerprints(sim).size() == 1);
}

TEST_CASE("Ring: a joining member learns of held-out members and builds the same ring") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, small_rings()};
    sim.start(5);
    sim.hold_out(4);
    const HostId late = sim.add();
    sim.boot(late);
    sim.join(late, {0});
    REQUIRE(sim.run_until([&] { return sim.node(late).member("n4").has_value(); }, 2s));
    CHECK(sim.sees(late, 4, Status::Failed));
    CHECK_FALSE(in_ring(sim, late, 4));
    // Both converge to the same ring within the bound.
    sim.run_for(cluster::Config{}.hold_time + quiet + 10s);
    CHECK(in_ring(sim, late, 4));
    CHECK(fingerprints(sim).size() == 1);
}

TEST_CASE("Ring: a member that announces a restart is released immediately") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool remembers = GENERATE(false, true);
    Options options = small_rings();
    options.disks = remembers;
    Sim sim{seed, options};
    sim.start(5);
    sim.run_for(2s);
    sim.kill(4);
    REQUIRE(sim.run_until([&] { return sim.all_see(4, Status::Failed); }, 1min));
    sim.boot(4);
    if (!remembers)
        sim.join(4, {0});
    REQUIRE(sim.run_until([&] { return sim.all_see(4, Status::Alive); }, 8s));
    CHECK_FALSE(sim.node(0).member("n4")->held_until.has_value());
}

TEST_CASE("Ring: after a partition heals, all rings are equal and none is empty") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed, small_rings()};
    std::size_t smallest = 100;
    sim.start(8);
    sim.run_for(quiet);
    sim.watch([&](HostId, const Effects& effects) {
        for (const ring::Change& adoption : effects.ring_changes)
            smallest = std::min(smallest, adoption.after->members().size());
    });
    sim.partition({0, 1, 2, 3}, {4, 5, 6, 7});
    sim.run_for(1min);
    CHECK(fingerprints(sim).size() == 2);
    sim.heal();
    sim.settle(repair);
    sim.run_for(quiet);
    CHECK(fingerprints(sim).size() == 1);
    CHECK(used(sim, 0).members().size() == 8);
    CHECK(smallest >= 4);
}

TEST_CASE("Ring: a drain survives a restart and expires on time") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Options options = small_rings();
    options.disks = true;
    Sim sim{seed, options};
    sim.start(3);
    sim.run_for(quiet);
    sim.drain(1, 2min);
    sim.run_for(quiet);
    CHECK(weight(sim, 0, 1) == 0);
    CHECK(cluster::is_drained(cluster::decode_tags(sim.node(0).member("n1")->tags)));
    sim.restart(1);
    sim.run_for(5s);
    CHECK(sim.node(1).draining());
    sim.run_for(30s);
    CHECK(weight(sim, 0, 1) == 0);
    sim.run_for(2min);
    CHECK_FALSE(sim.node(1).draining());
    CHECK(weight(sim, 0, 1) == 1);
    CHECK(fingerprints(sim).size() == 1);
}

TEST_CASE("Ring: every agent responds to the ring query without involving clients") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed, small_rings()};
    sim.start(6);
    sim.run_for(quiet);
    std::size_t programs = 0;
    sim.watch([&](HostId, const Effects& effects) { programs += effects.queries.size(); });
    cluster::QueryRequest query;
    query.name = ring::status_query;
    query.payload = "default";
    REQUIRE(sim.query(0, query));
    sim.run_for(10s);
    ring::AgreementCount tally("default", {"n0", "n1", "n2", "n3", "n4", "n5"});
    for (const cluster::QueryReply& answer : sim.host(0).query_answers)
        if (answer.kind == cluster::QueryReply::Kind::Response)
            tally.add_response(answer.from, answer.payload);
    const ring::Agreement agreement = tally.finish(used(sim, 0).fingerprint());
    CHECK(agreement.agree.size() == 6);
    CHECK(agreement.differ.empty());
    CHECK(agreement.silent.empty());
    CHECK(programs == 0);
}

}  // namespace
}  // namespace muster::sim
