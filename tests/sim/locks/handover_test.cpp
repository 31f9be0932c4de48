// Planned handover (rule 14 of docs/internals/locks.md): when a new leader may use its
// predecessor's table instead of waiting out a grace period, and when it must not.
#include "tests/sim/locks/cluster.h"

namespace muster::sim {
namespace {

using locks::TablePage;

// Fills a semaphore with clients on n3, so that the table has several pages, and cuts them off.
std::vector<const LockClient*> fill_and_isolate(LockCluster& c, std::uint32_t limit) {
    std::vector<const LockClient*> holders;
    holders.reserve(limit);
    for (std::uint32_t i = 0; i < limit; ++i)
        holders.push_back(&c.hold(3, {.name = "x", .limit = limit}));
    c.isolate(3);
    return holders;
}

TEST_CASE("Handover: the successor grants at once, and protects a holder that it cannot reach") {
    const std::string how = GENERATE("transfer", "resign", "leave", "drain", "re-election");
    CAPTURE(how);
    LockCluster c(GENERATE(from_range(seeds(1))), how == "re-election" ? 1 : 3);
    const LockClient& a = c.hold(3, {.name = "x", .limit = 2});
    c.isolate(3);
    const HostId old = c.leader();
    const election::Term term = *c.sim.leader(old).term;
    if (how == "leave") {
        c.sim.leave(old);
    } else if (how == "drain") {
        c.sim.drain(old, Duration::max());
    } else {
        c.sim.leader_request(old,
                             election::Resign{how == "transfer" ? c.sim.name(c.after(old)) : ""});
    }
    c.await([&] { return c.agents.leader() && c.sim.leader(*c.agents.leader()).term > term; }, 5s);

    const LockClient& b = c.clients.acquire(4, {.name = "x", .limit = 2});
    c.await([&] { return b.holds(); }, 500ms);
    CHECK(a.holds());
    CHECK(c.stats(c.leader()).tables_adopted == 1);
    c.await_succession(a, c.clients.acquire(5, {.name = "x", .limit = 2}), 11s);
}

TEST_CASE("Handover: a table that lacks a page is not adopted") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    const std::uint32_t lost = GENERATE(0U, 1U, 2U);
    const auto holders = fill_and_isolate(c, 40);
    c.withhold<TablePage>([lost](const TablePage& page) { return page.index == lost; });
    c.transfer_to(c.after(c.leader()));
    c.await_succession(*holders.back(), c.clients.acquire(4, {.name = "x", .limit = 40}), 11s);
    CHECK_FALSE(c.withheld.empty());
    CHECK(c.stats(c.leader()).tables_adopted == 0);
}

TEST_CASE("Handover: the successor fetches lost pages from any voter that has them") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    fill_and_isolate(c, 40);
    const HostId old = c.leader();
    const HostId successor = c.after(old);
    c.agents.filter([&](const SentDatagram& sent) {
        return sent.from == old && sent.to == successor && lock_message_in(sent.packet);
    });
    c.transfer_to(successor);
    c.sim.kill(old);
    c.await([&] { return c.stats(successor).tables_adopted == 1; }, 500ms);
    CHECK(c.stats(successor).holders == 40);
}

TEST_CASE("Handover: a late table is merged with what the successor has learned since") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    const locks::Holder::Options options{.name = "x", .limit = 3};
    const LockClient& unreachable = c.hold(3, options);
    const LockClient& reclaimed = c.hold(4, options);
    LockClient& released = c.hold(4, options);
    c.isolate(3);
    c.withhold<TablePage>();
    c.transfer_to(c.after(c.leader()));
    c.release(released);
    const LockClient& first = c.queue(5, options);
    const LockClient& second = c.queue(5, options);

    c.deliver_withheld();
    c.await([&] { return first.holds(); }, 500ms);
    CHECK(first.holder().slot() == released.holder().slot());
    c.deliver_withheld();  // a duplicate changes nothing
    c.await_succession(unreachable, second, 11s);
    CHECK(reclaimed.holds());
}

TEST_CASE("Handover: a table is not adopted after another leader has served") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    const HostId first = c.leader();
    const HostId second = c.after(first);
    // The third leader is the first one again, which still has its own table, or the other voter.
    const HostId third = GENERATE(false, true) ? first : c.after(second);
    c.release(c.hold(3, {.name = "x"}));
    const election::Term term = *c.sim.leader(first).term;
    c.withhold<TablePage>([term](const TablePage& page) { return page.term != term; });
    c.transfer_to(second);
    const LockClient& a = c.hold(3, {.name = "x"});
    c.isolate(3);

    c.transfer_to(third);
    c.await_succession(a, c.clients.acquire(4, {.name = "x"}), 11s);
    CHECK(c.stats(third).tables_adopted == 0);
}

TEST_CASE("Handover: a table that arrives after the grace period changes nothing") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    LockClient& a = c.hold(3, {.name = "x", .ttl_ms = 4000});
    a.crash();
    c.withhold<TablePage>();
    c.transfer_to(c.after(c.leader()));
    LockClient& b = c.clients.acquire(4, {.name = "x"});
    c.await_succession(a, b, 5s);
    c.release(b);
    c.deliver_withheld();
    CHECK(c.stats(c.leader()).holders == 0);
}

TEST_CASE("Handover: a leader in its grace period passes the rest of it on") {
    LockCluster c(GENERATE(from_range(seeds(2))));
    c.set_mirrors(false);
    const LockClient& a = c.hold(3, {.name = "x"});
    c.isolate(3);
    c.fail_over();
    const TimePoint end = c.sim.now() + 12s;
    const LockClient& b = c.clients.acquire(4, {.name = "x"});
    // Frequent transfers neither end the grace period early nor restart it.
    while (!c.sim.run_until([&] { return b.holds(); }, 1s)) {
        REQUIRE(c.sim.now() < end);
        c.transfer_to(c.after(c.leader()));
    }
    CHECK(a.phase() == LockPhase::Lost);
}

TEST_CASE("Handover: frequent transfers expire a dead holder on time and keep a live one") {
    LockCluster c(GENERATE(from_range(seeds(2))));
    for (HostId voter = 0; voter < 3; ++voter)
        c.sim.set_drift(voter, LockCluster::max_drift);
    c.sim.set_drift(3, -LockCluster::max_drift);
    const locks::Holder::Options options{.name = "x", .limit = 2};
    const LockClient& live = c.hold(5, options);
    LockClient& dead = c.hold(3, options);
    dead.crash();
    const TimePoint end = c.sim.now() + 12s;
    const LockClient& b = c.clients.acquire(4, options);
    while (!c.sim.run_until([&] { return b.holds(); }, 700ms)) {
        REQUIRE(c.sim.now() < end);
        c.transfer_to(c.after(c.leader()));
    }
    CHECK(dead.phase() == LockPhase::Lost);
    CHECK(live.holds());
}

TEST_CASE("Handover: a voter that restarts after resigning has no table") {
    LockCluster c(GENERATE(from_range(seeds(1))), 1);
    const LockClient& a = c.hold(3, {.name = "x"});
    c.isolate(3);
    c.sim.leader_request(0, election::Resign{});
    c.sim.restart(0);
    c.await_succession(a, c.clients.acquire(4, {.name = "x"}), 15s);
    CHECK(c.stats(0).tables_adopted == 0);
}

TEST_CASE("Handover: a successor that adopts, grants and restarts does not adopt again") {
    LockCluster c(GENERATE(from_range(seeds(3))));
    const bool mirrors = GENERATE(false, true);
    c.set_mirrors(mirrors);
    c.release(c.hold(3, {.name = "x"}));
    if (mirrors)
        c.await_mirrors();
    const HostId second = c.after(c.leader());
    // A target that lacks the record is passed over, and the leader in between would get no table.
    const election::Election& first = *c.sim.node(c.leader()).election();
    const election::VoterId target = c.sim.node(second).election()->state().id;
    c.await([&] { return first.lease()->peer(target)->key == first.state().key(); }, 1s);
    c.withhold<TablePage>();
    c.transfer_to(second);
    c.pass_all();
    c.deliver_withheld();
    const LockClient& a = c.hold(3, {.name = "x"});
    c.isolate(3);

    c.sim.restart(second);
    c.deliver_withheld();
    c.deliver_withheld(c.leader());
    c.await_succession(a, c.clients.acquire(4, {.name = "x"}), 11s);
}

// The leader in between passes the record on, but all of its lock messages are lost.
TEST_CASE(
    "Handover: a leader in between that hears no lock message costs a grace period but no holder") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const locks::Holder::Options options{.name = "x", .limit = 2};
    const LockClient& reachable = c.hold(5, options);
    const LockClient& a = c.hold(3, options);
    c.isolate(3);
    c.await_mirrors();  // a transfer during the write of the mark may elect another voter
    const HostId deaf = c.after(c.leader());
    c.agents.filter([&](const SentDatagram& sent) {
        return (sent.from == deaf || sent.to == deaf) && lock_message_in(sent.packet);
    });
    c.transfer_to(deaf);
    c.sim.run_for(2s);
    c.transfer_to(c.after(deaf));

    c.await_succession(a, c.clients.acquire(4, options), 11s);
    CHECK(c.stats(c.leader()).tables_adopted == 0);
    CHECK(reachable.holds());
}

}  // namespace
}  // namespace muster::sim
