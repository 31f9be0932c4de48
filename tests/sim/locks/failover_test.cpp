// What holders and waiters keep when the leader or their own agent fails.
#include "tests/sim/locks/cluster.h"

namespace muster::sim {
namespace {

TEST_CASE("Locks: holders on voters and non-voters survive one failover after another") {
    LockCluster c(GENERATE(from_range(seeds(2))));
    c.set_mirrors(GENERATE(false, true));
    std::vector<const LockClient*> holders;
    holders.reserve(LockCluster::members);
    for (HostId host = 0; host < LockCluster::members; ++host)
        holders.push_back(&c.hold(host, {.name = "x", .limit = LockCluster::members}));
    const LockClient& extra = c.queue(3, {.name = "x", .limit = LockCluster::members});
    for (int i = 0; i < 4; ++i) {
        c.fail_over();
        c.sim.run_for(i < 3 ? 3s : 12s);
    }
    for (const LockClient* holder : holders) {
        CHECK(holder->holds());
        CHECK(holder->survived() == 4);
    }
    CHECK(extra.phase() == LockPhase::Acquiring);
}

TEST_CASE("Locks: a holder survives a restart of its own agent") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const HostId host = GENERATE(false, true) ? c.leader() : 3;
    LockClient& a = c.hold(host, {.name = "x"});
    const LockClient& b = c.queue(4, {.name = "x"});
    c.sim.kill(host);
    c.sim.run_for(5s);
    c.sim.boot(host);
    c.sim.run_for(15s);
    CHECK(a.holds());
    c.release(a);
    c.await([&] { return b.holds(); }, 1s);
}

TEST_CASE("Locks: a holder loses its lease when there is no majority") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const HostId leader = c.leader();
    const LockClient& a = c.hold(leader, {.name = "x"});
    c.isolate(leader);
    c.await([&] { return a.phase() == LockPhase::Lost; }, 11s);
    c.reconnect(leader);
    c.sim.run_for(3s);
    CHECK(a.phase() == LockPhase::Lost);
}

TEST_CASE("Locks: waiters keep their order across a change of leader") {
    LockCluster c(GENERATE(from_range(seeds(2))));
    c.set_mirrors(GENERATE(false, true));
    const bool planned = GENERATE(false, true);
    LockClient* holder = &c.hold(3, {.name = "x", .ttl_ms = 6000});
    std::vector<LockClient*> waiters;
    for (const HostId host : {5U, 4U, 3U, 5U})
        waiters.push_back(&c.queue(host, {.name = "x", .ttl_ms = 6000}));
    for (LockClient* waiter : waiters)
        waiter->pause();
    if (planned)
        c.transfer_to(c.after(c.leader()));
    else
        c.fail_over();
    // The new leader hears from a newcomer first, and then from the waiters in reverse order.
    LockClient& newcomer = c.clients.acquire(4, {.name = "x", .ttl_ms = 6000});
    for (LockClient* waiter : std::vector<LockClient*>(waiters.rbegin(), waiters.rend())) {
        c.sim.run_for(200ms);
        waiter->resume();
    }
    c.sim.run_for(1s);

    waiters.push_back(&newcomer);
    for (LockClient* next : waiters) {
        c.release(*holder);
        c.await([&] { return next->holds(); }, 7s);
        holder = next;
    }
}

TEST_CASE("Locks: a newcomer does not overtake a waiter whose turn has come") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    LockClient& a = c.hold(3, {.name = "x"});
    const LockClient& b = c.queue(4, {.name = "x"});
    c.isolate(4);
    c.release(a);
    const LockClient& newcomer = c.queue(5, {.name = "x"});
    c.reconnect(4);
    c.await([&] { return b.holds(); }, 2s);
    CHECK(newcomer.phase() == LockPhase::Acquiring);
}

}  // namespace
}  // namespace muster::sim
