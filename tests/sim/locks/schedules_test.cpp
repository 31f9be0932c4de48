// The schedules L1 to L12 of docs/internals/locks.md. Each breaks a simpler rule.
#include "tests/sim/locks/cluster.h"

namespace muster::sim {
namespace {

using locks::Reason;
using locks::State;

TEST_CASE("Locks: a new leader grants no slot while a holder may be cut off (L1)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    const LockClient& a = c.hold(3, {.name = "x", .limit = 2});
    c.isolate(3);
    c.fail_over();
    const LockClient& b = c.queue(4, {.name = "x", .limit = 2});
    CHECK(b.holder().last_reply().reason == Reason::Grace);

    REQUIRE(locks::bucket_of("y") != locks::bucket_of("x"));
    c.hold(5, {.name = "y"});
    c.await_succession(a, b, 11s);
}

TEST_CASE("Locks: no grant rests on a cover that is not committed (L2)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const HostId leader = c.leader();
    c.block_to_voters(leader);
    LockClient& a = c.clients.acquire(3, {.name = "x"});
    c.await([&] { return c.cover(leader, "x") == 10; }, 300ms);
    c.sim.run_for(300ms);
    REQUIRE(c.agents.leader() == leader);
    CHECK(a.phase() == LockPhase::Acquiring);

    c.isolate(3);
    c.sim.kill(leader);
    REQUIRE(c.cover(c.leader(), "x") == 0);
    c.hold(4, {.name = "x"});
}

TEST_CASE("Locks: no grant rests on a cover whose lowering is in flight (L3)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(GENERATE(false, true));
    const HostId leader = c.leader();
    c.release(c.hold(3, {.name = "x"}));
    c.await([&] { return c.cover(leader, "x") == 0; }, 25s);
    c.block_from_voters(leader);
    LockClient& a = c.clients.acquire(3, {.name = "x"});
    c.await([&] { return c.stats(leader).waiters + c.stats(leader).holders == 1; }, 300ms);
    c.sim.run_for(100ms);
    CHECK(a.phase() == LockPhase::Acquiring);

    c.isolate(3);
    c.sim.kill(leader);
    REQUIRE(c.cover(c.leader(), "x") == 0);
    c.hold(4, {.name = "x"});
}

TEST_CASE("Locks: a leader with an empty table keeps the covers during its grace period (L4)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    const LockClient& a = c.hold(3, {.name = "x", .ttl_ms = 30000});
    c.isolate(3);
    const HostId second = c.fail_over();
    c.sim.run_for(21s);
    CHECK(c.cover(second, "x") == 30);

    c.fail_over();
    REQUIRE(a.holds());
    c.await_succession(a, c.clients.acquire(4, {.name = "x"}), 32s);
}

TEST_CASE("Locks: a recovered cluster assumes the longest lease in every bucket (L5)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const bool used_before = GENERATE(false, true);
    if (used_before)
        c.release(c.hold(3, {.name = "y"}));
    const HostId leader = c.leader();
    const HostId survivor = c.after(leader);
    c.isolate(survivor);
    const LockClient& a = c.hold(3, {.name = "x", .ttl_ms = 60000});
    const LockClient& reachable = c.hold(5, {.name = "z", .ttl_ms = 20000});
    c.isolate(3);
    c.sim.kill(leader);
    c.sim.kill(c.after(survivor));
    c.reconnect(survivor);
    c.sim.run_for(4s);
    REQUIRE(c.cover(survivor, "x") == 0);

    c.sim.leader_request(survivor, election::Recover{{c.sim.name(survivor)}});
    REQUIRE(c.leader() == survivor);
    c.await_succession(a, c.clients.acquire(4, {.name = "x"}), 65s);
    CHECK(reachable.holds());
}

TEST_CASE("Locks: a cluster that is bootstrapped after a reset assumes the longest lease (L5)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const LockClient& a = c.hold(3, {.name = "x", .ttl_ms = 60000});
    c.isolate(3);
    for (HostId voter = 0; voter < 3; ++voter)
        c.sim.leader_request(voter, election::Reset{true});
    c.await([&] { return c.agents.leader().has_value(); }, 30s);
    REQUIRE(c.agents.record(c.leader())->cluster != a.holder().cluster());
    c.await_succession(a, c.clients.acquire(0, {.name = "x"}), 65s);
}

// A's lease has ended, B has taken its slot, and a new leader knows neither. Both are paused.
struct StaleClaim {
    explicit StaleClaim(LockCluster& c) : a(c.hold(3, {.name = "x", .ttl_ms = 4000})) {
        a.pause();
        b = &c.clients.acquire(4, {.name = "x"});
        c.await_succession(a, *b, 5s);
        b->pause();
        c.fail_over();
    }
    LockClient& a;
    LockClient* b = nullptr;
};

TEST_CASE("Locks: an expired lease does not revive when a new leader accepts its renewal (L6)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    const StaleClaim stale(c);
    locks::Holder holder = stale.a.holder();
    (void)holder.next_request(holder.lease_end() - 1ms);
    const locks::Reply reply = c.ask(3, renewal_of(stale.a));
    REQUIRE(reply.state == State::Held);

    const TimePoint now = c.sim.local_time(3);
    REQUIRE(now < holder.lease_end() + holder.ttl() - 1ms);
    holder.on_reply(now, reply);
    CHECK(holder.phase(now) == LockPhase::Lost);
    CHECK(holder.next_request_at(now) == never);
    CHECK(stale.b->holds());
}

TEST_CASE("Locks: of two claims to one slot the greater token wins, in either order (L7)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    const bool stale_first = GENERATE(true, false);
    const StaleClaim stale(c);
    if (stale_first)
        REQUIRE(c.ask(3, renewal_of(stale.a)).state == State::Held);
    stale.b->resume();
    c.sim.run_for(1s);
    CHECK(c.ask(3, renewal_of(stale.a)).state == State::Lost);
    c.sim.run_for(12s);
    CHECK(stale.b->holds());
}

TEST_CASE("Locks: a claim is rejected after the grace period, even if its slot is free (L7)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    LockClient& a = c.hold(3, {.name = "x", .limit = 2, .ttl_ms = 4000});
    a.crash();
    c.fail_over();
    c.sim.run_for(5s);
    REQUIRE(c.cover(c.leader(), "x") == 4);
    CHECK(c.ask(3, renewal_of(a)).state == State::Lost);
}

TEST_CASE("Locks: a late release does not free the same member's next hold (L8)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    LockClient& first = c.hold(3, {.name = "x"});
    c.withhold<locks::Release>();
    first.release();
    c.await([&] { return !c.withheld.empty(); }, 1s);
    c.pass_all();
    const LockClient& second = c.hold(3, {.name = "x"});
    const LockClient& b = c.queue(4, {.name = "x"});

    c.deliver_withheld();
    c.sim.run_for(2s);
    CHECK(second.holds());
    CHECK(b.phase() == LockPhase::Acquiring);
    // A late copy of the first client's request does not queue it again either.
    CHECK(c.ask(3, locks::Hold{.name = "x", .id = first.holder().id()}).state == State::Lost);
}

TEST_CASE("Locks: a lease counts from before the request, however late the reply is (L9)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    LockClient& a = c.clients.acquire(3, {.name = "x", .ttl_ms = 4000});
    a.latency.reply = 1500ms;
    c.await([&] { return a.holds(); }, 2s);
    a.crash();
    c.await_succession(a, c.clients.acquire(4, {.name = "x"}), 3s);
}

TEST_CASE("Locks: a leader with a fast clock outwaits a holder with a slow one (L9)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.sim.set_drift(c.leader(), LockCluster::max_drift);
    c.sim.set_drift(3, -LockCluster::max_drift);
    LockClient& a = c.hold(3, {.name = "x"});
    c.sim.run_for(1s);
    a.crash();
    c.await_succession(a, c.clients.acquire(4, {.name = "x"}), 11s);
}

TEST_CASE("Locks: a grace period on a fast clock outlasts a lease on a slow one (L9)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    const HostId successor = c.after(c.leader());
    c.sim.set_drift(successor, LockCluster::max_drift);
    c.sim.set_drift(3, -LockCluster::max_drift);
    LockClient& a = c.hold(3, {.name = "x"});
    a.crash();
    // A transfer without its table is the fastest way to a leader that knows nothing.
    c.withhold<locks::TablePage>();
    c.transfer_to(successor);
    c.await_succession(a, c.clients.acquire(4, {.name = "x"}), 11s);
}

TEST_CASE("Locks: a deposed leader does not answer from its table (L10)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const HostId old = c.leader();
    const LockClient& a = c.hold(3, {.name = "x", .ttl_ms = 4000});
    // The first thing that the leader will read after its pause is a renewal.
    c.sim.partition({old, 3}, {c.after(old), c.after(c.after(old)), 4, 5});
    c.withhold<locks::Hold>();
    c.await([&] { return !c.withheld.empty(); }, 400ms);
    c.sim.suspend(old);
    c.withhold<locks::Response>();
    c.sim.run_for(2s);
    REQUIRE(c.leader() != old);

    c.sim.wake_up(old);
    c.deliver_withheld();
    CHECK(c.withheld.size() == 1);  // no answer was added
    c.pass_all();
    c.await_succession(a, c.clients.acquire(4, {.name = "x"}), 5s);
}

TEST_CASE("Locks: the smallest limit among the holders and the requester applies (L11)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    LockClient& exclusive = c.hold(3, {.name = "x", .limit = 1});
    LockClient& shared = c.queue(4, {.name = "x", .limit = 3});
    CHECK(shared.holder().last_reply().reason == Reason::Full);
    c.release(exclusive);
    c.await([&] { return shared.holds(); }, 1s);

    const LockClient& next = c.queue(5, {.name = "x", .limit = 1});
    CHECK(next.holder().last_reply().reason == Reason::Full);
    c.release(shared);
    c.await([&] { return next.holds(); }, 1s);
}

TEST_CASE("Locks: a slot is taken while its keep is uncommitted (L12)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const HostId leader = c.leader();
    c.release(c.hold(4, {.name = "x"}));
    LockClient& keeper = c.clients.acquire(3, {.name = "x", .keep = true});
    c.await([&] { return !c.extension(leader).kept.empty(); }, 1s);
    c.block_from_voters(leader);
    c.release(keeper);  // it gives up, without knowing the outcome
    const locks::Reply reply = c.ask(4, locks::Hold{.name = "x", .id = c.clients.next_id()});
    CHECK(reply.state == State::Waiting);
    CHECK(reply.reason == Reason::Full);

    c.sim.kill(leader);
    CHECK(c.extension(c.leader()).kept.size() == 1);
}

TEST_CASE("Locks: a slot is taken while the end of its kept hold is uncommitted (L12)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const HostId leader = c.leader();
    c.hold(3, {.name = "x", .keep = true});
    const LockClient& b = c.queue(4, {.name = "x"});
    c.block_to_voters(leader);
    c.clients.unkeep(3, "x", 3, [](const auto& /*reply*/) {});
    c.await([&] { return c.extension(leader).kept.empty(); }, 300ms);
    c.isolate(3);
    c.sim.run_for(400ms);
    CHECK(b.phase() == LockPhase::Acquiring);

    c.sim.kill(leader);
    CHECK(c.extension(c.leader()).kept.size() == 1);
}

}  // namespace
}  // namespace muster::sim
