// Locks on whole nodes. tests/sim checks the invariants under faults.
#include <catch2/catch.hpp>
#include <map>

#include "agent/sim/world.h"

using namespace muster;
using namespace muster::locks;
using namespace std::chrono_literals;

namespace {

// The last host is not a voter, and has the longest possible name.
struct LockCluster {
    explicit LockCluster(sim::HostId voters) : worker(voters) {
        for (sim::HostId host = 0; host <= worker; ++host) {
            world.add();
            election::Config& config = world.config(host).election.emplace().config;
            config.candidate = host != worker;
            config.expect = static_cast<std::uint8_t>(config.candidate ? voters : 0);
            if (host == worker)
                world.config(host).swim.name = Bytes(255, 'w');
            if (host > 0)
                world.set_seeds(host, {0});
            world.boot(host);
        }
        world.watch([this](sim::HostId, const Effects& effects) {
            for (const Reply& reply : effects.lock_replies)
                REQUIRE(replies.emplace(reply.request, reply).second);
        });
    }
    sim::HostId elect() {
        sim::HostId host = 0;
        const auto has_leader = [&] {
            for (host = 0; host < worker; ++host)
                if (world.running(host) && world.leader(host).self)
                    return true;
            return false;
        };
        REQUIRE(world.run_until(has_leader, 60s));
        return host;
    }
    Reply ask(sim::HostId host, const Request& request) {
        const RequestId id = ++last_request;
        world.lock_request(host, id, request);
        REQUIRE(world.run_until([&] { return replies.contains(id); }, 2s));
        return replies[id];
    }

    sim::World world{sim::Options{}};
    sim::HostId worker;
    std::map<RequestId, Reply> replies;
    RequestId last_request = 0;
};

}  // namespace

TEST_CASE("Node: a member with a 255-byte name finds the leader, and holds and keeps locks") {
    LockCluster nodes(3);
    const sim::HostId leader = nodes.elect();
    nodes.world.run_for(10s);
    nodes.world.leader_request(nodes.worker, election::QueryLeader{});
    nodes.world.run_for(200ms);
    REQUIRE(nodes.world.leader(nodes.worker).leader == nodes.world.name(leader));

    Reply held;
    for (Id id = 1; id <= 40; ++id) {
        held = nodes.ask(nodes.worker, Hold{std::to_string(id), id});
        REQUIRE(held.state == State::Held);
    }
    const Keep keep{{"40", 40, 1, 0, false, 0, held.token, held.slot, held.cluster}};
    CHECK(nodes.ask(nodes.worker, keep).state == State::Kept);
    const Reply listing = nodes.ask(nodes.worker, List{});
    CHECK(listing.entries.size() == 40);
    for (const Entry& entry : listing.entries)
        CHECK(entry.member == nodes.world.name(nodes.worker));
    const Reply ended = nodes.ask(leader, Unkeep{"40", nodes.world.name(nodes.worker)});
    CHECK(ended.state == State::Released);
    CHECK(ended.token == held.token);
    CHECK(nodes.ask(leader, List{"40"}).entries.empty());
}

TEST_CASE("Node: neither a planned change of leader nor a crash has a grace period") {
    LockCluster nodes(3);
    const sim::HostId first = nodes.elect();
    nodes.world.run_for(10s);
    REQUIRE(nodes.ask(nodes.worker, Hold{"x", 1, 3}).state == State::Held);
    nodes.world.leader_request(first, election::Resign{});
    CHECK(nodes.ask(nodes.worker, Hold{"x", 2, 3}).slot == 1);
    nodes.world.run_for(1s);
    nodes.world.kill(nodes.elect());
    const sim::HostId third = nodes.elect();
    CHECK(nodes.ask(third, Hold{"x", 3, 3, 0, true}).slot == 2);
}

TEST_CASE("Node: the leader serves its own clients without the network") {
    LockCluster nodes(1);
    const sim::HostId leader = nodes.elect();
    REQUIRE(nodes.ask(leader, Hold{"x", 1}).state == State::Held);
    const TimePoint before = nodes.world.now();
    CHECK(nodes.ask(leader, Release{"x", 1}).state == State::Released);
    CHECK(nodes.ask(leader, Hold{"x", 2}).state == State::Held);
    CHECK(nodes.world.now() == before);
}

TEST_CASE("Node: a failed lock request says whether the voters or the leader are missing") {
    SECTION("no voters") {
        LockCluster nodes(0);
        CHECK(nodes.ask(0, Hold{"x", 1}).reason == Reason::NoVoters);
    }
    SECTION("no leader") {
        LockCluster nodes(1);
        nodes.world.run_for(10s);
        nodes.world.kill(nodes.elect());
        CHECK(nodes.ask(nodes.worker, Hold{"x", 1}).reason == Reason::NoLeader);
    }
}
