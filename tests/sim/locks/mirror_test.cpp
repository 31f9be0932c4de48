// The voters' mirrors of the leader's table, and the schedules M1 to M10 of
// docs/internals/locks.md.
#include <algorithm>

#include "tests/sim/locks/cluster.h"

namespace muster::sim {
namespace {

using locks::MirrorPage;
using locks::MirrorUpdate;

constexpr char user_message = 8;

// X leads, and Y and Z are the next two voters. Clients run on n5, and the lock "x" has a cover.
struct MirrorCluster : LockCluster {
    explicit MirrorCluster(std::uint64_t seed, std::size_t voters = 3, bool mirrors = true)
        : LockCluster(seed, voters), x(leader()), y(after(x)), z(after(y)) {
        set_mirrors(mirrors);
        drop([this](HostId from, HostId to, const locks::Body& body) {
            if (to == y && std::holds_alternative<MirrorPage>(body))
                first_snapshot = locks::encode({0, sim.name(from), body});
            return false;
        });
        release(hold(5, {.name = "w"}));
        if (mirrors)
            await_mirrors();
        release(hold(5, {.name = "x"}));
        sim.run_for(20ms);
        pass_all();
    }

    // The mirrors of these voters get nothing more from X.
    void freeze(const Hosts& voters) {
        drop([this, voters](HostId from, HostId to, const locks::Body& body) {
            return from == x && std::ranges::count(voters, to) != 0 &&
                   (std::holds_alternative<MirrorPage>(body) ||
                    std::holds_alternative<MirrorUpdate>(body));
        });
    }
    // Returns a holder of "x" that will never reclaim its lease.
    LockClient& silent_holder() {
        LockClient& client = hold(5, {.name = "x"});
        client.crash();
        return client;
    }
    // Checks that the next leader outwaits `holder`. Returns whether it adopted a mirror.
    bool outwaits(const LockClient& holder) {
        const HostId successor = leader();
        REQUIRE(holder.holds());
        await_succession(holder, clients.acquire(5, {.name = "x"}), 11s);
        return stats(successor).mirrors_adopted != 0;
    }

    const HostId x, y, z;
    Bytes first_snapshot;  // that Y was sent
};

TEST_CASE("Mirror: a free lock is granted as soon as a crashed leader has a successor") {
    const std::size_t voters = GENERATE(3U, 5U);
    MirrorCluster c(GENERATE(from_range(seeds(2))), voters);
    const LockClient& other = c.hold(5, {.name = "x", .limit = 2, .ttl_ms = 60000});
    for (const bool on_voter : {true, false, true}) {
        c.await_mirrors();
        const HostId old = c.leader();
        c.sim.kill(old);
        LockClient& client =
            c.clients.acquire(on_voter ? c.after(old) : 5, {.name = "x", .limit = 2});
        c.leader();
        c.await([&] { return client.holds(); }, on_voter ? 50ms : 400ms);
        c.release(client);
        c.sim.boot(old);
    }
    CHECK(other.holds());
}

TEST_CASE("Mirror: one of two voters is enough, because every grant needed both") {
    MirrorCluster c(GENERATE(from_range(seeds(1))), 2);
    const LockClient& a = c.silent_holder();
    c.sim.kill(c.x);
    c.sim.boot(c.x);
    CHECK(c.outwaits(a));
}

TEST_CASE("Mirror: a successor whose own mirror lags adopts the highest, with whole leases") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    c.sim.drain(c.y, Duration::max());
    c.freeze({c.z});
    LockClient& a = c.hold(5, {.name = "x"});
    c.sim.run_for(12s);
    a.crash();
    c.sim.kill(c.x);
    REQUIRE(c.leader() == c.z);
    CHECK(c.outwaits(a));
}

TEST_CASE("Mirror: a restarted voter is refilled with a table of many pages, despite loss") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    const bool lags = GENERATE(false, true);
    constexpr std::size_t count = 300;
    for (std::size_t i = 0; i < count; ++i)
        c.hold(5, {.name = Bytes(60, 'n') + std::to_string(i), .ttl_ms = 60000}).crash();
    Random random(1);
    c.drop([&random](HostId, HostId, const locks::Body&) { return random.chance(0.1); });
    c.sim.kill(c.y);
    c.sim.boot(c.y);
    c.sim.run_for(2s);
    c.sim.drain(c.y, Duration::max());
    c.freeze(lags ? Hosts{c.z} : Hosts{});
    c.silent_holder();
    c.sim.kill(c.x);
    const HostId successor = c.leader();
    c.await([&] { return c.stats(successor).holders == count + 1; }, 100ms);
}

TEST_CASE("Mirror: a grant waits for a majority that has every change before it") {
    MirrorCluster c(GENERATE(from_range(seeds(1))), 5);
    c.drop([&c](HostId, HostId to, const locks::Body& body) {
        const auto* update = std::get_if<MirrorUpdate>(&body);
        return to != c.y && update != nullptr && update->entries.front().name == "x";
    });
    const LockClient& a = c.clients.acquire(5, {.name = "x"});
    c.sim.run_for(10ms);
    const LockClient& b = c.clients.acquire(5, {.name = "w"});
    c.sim.run_for(300ms);
    CHECK_FALSE(a.holds());
    CHECK_FALSE(b.holds());
    c.pass_all();
    c.await([&] { return a.holds() && b.holds(); }, 100ms);
}

TEST_CASE("Mirror: an acknowledgement that arrives after the leader's lease grants nothing") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    c.withhold<locks::MirrorAck>();
    c.clients.acquire(5, {.name = "x"});
    c.sim.run_for(20ms);
    c.sim.suspend(c.x);
    c.sim.run_for(2s);
    bool responded = false;
    c.drop([&](HostId from, HostId, const locks::Body& body) {
        responded = responded || (from == c.x && std::holds_alternative<locks::Response>(body));
        return false;
    });
    c.sim.wake_up(c.x);
    c.deliver_withheld();
    CHECK_FALSE(responded);
}

TEST_CASE("Mirror: the mark and the messages end when locks are no longer used") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    c.sim.run_for(21s);
    CHECK_FALSE(c.extension(c.x).mark);
    c.withhold<locks::TableRequest>();
    c.sim.run_for(2s);
    CHECK(c.withheld.empty());
}

TEST_CASE("Mirror: epochs become rare while no snapshot arrives, and resume afterwards") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    c.freeze({c.y, c.z});
    c.hold(5, {.name = "x"});
    c.sim.run_for(30s);
    c.pass_all();
    c.await([&] { return c.stats(c.x).mirrored; }, 15s);
    CHECK(c.extension(c.x).mark->epoch <= 5);
}

TEST_CASE("Mirror: a voter does not answer the probe of a term that it has not stored") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    const election::Record record = *c.agents.record(c.y);
    const election::Term ahead = GENERATE(0U, 1U);
    c.withhold<locks::MirrorAck>();
    const locks::TableRequest probe{record.cluster, locks::probe_term};
    c.sim.inject(c.y, c.sim.endpoint(c.x),
                 user_message + locks::encode({record.key.term + ahead, c.sim.name(c.x), probe}));
    CHECK(c.withheld.size() == 1 - ahead);
}

TEST_CASE("Mirror: grants wait for no slow disk, and a crash during a write needs no grace") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    const bool annex = GENERATE(false, true);
    if (annex)
        c.sim.leader_request(c.x, election::EnableAnnex{});
    c.hold(4, {.name = "reboot", .keep = true});
    REQUIRE(c.agents.record(c.x)->annex.has_value() == annex);
    const LockClient& other = c.hold(5, {.name = "x", .limit = 2, .ttl_ms = 60000});
    for (const HostId voter : {c.x, c.y, c.z})
        c.sim.set_disk(voter, {.delay_min = 400ms, .delay_mean = 400ms});
    c.clients.claim(4, "report");
    c.sim.run_for(1ms * GENERATE(100, 1500));
    LockClient& before = c.clients.acquire(5, {.name = "x", .limit = 2});
    c.await([&] { return before.holds(); }, 50ms);
    c.release(before);
    c.sim.run_for(20ms);

    c.sim.kill(c.x);
    const LockClient& after = c.clients.acquire(c.leader(), {.name = "x", .limit = 2});
    c.await([&] { return after.holds(); }, 50ms);
    CHECK(other.holds());
    CHECK(c.extension(c.leader()).kept.size() == 1);
}

TEST_CASE("Mirror: a voter rejects an old snapshot, also after a restart (M1)") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    const bool restarts = GENERATE(false, true);
    c.freeze({c.z});
    const LockClient& a = c.silent_holder();
    c.sim.kill(c.x);
    if (restarts) {
        c.sim.kill(c.y);
        c.sim.boot(c.y);
    }
    REQUIRE_FALSE(c.first_snapshot.empty());
    c.sim.inject(c.y, c.sim.endpoint(c.x), user_message + c.first_snapshot);
    CHECK(c.outwaits(a) == !restarts);
}

TEST_CASE("Mirror: a running grace period passes to the next leader (M2)") {
    MirrorCluster c(GENERATE(from_range(seeds(1))), 3, /*mirrors=*/false);
    const LockClient& a = c.silent_holder();
    const HostId second = c.fail_over();
    c.set_mirrors(true);
    c.await_mirrors();
    c.sim.kill(second);
    CHECK(c.outwaits(a));
}

TEST_CASE("Mirror: the leader does not grant alone while its mark is in flight (M3)") {
    MirrorCluster c(GENERATE(from_range(seeds(1))), 3, /*mirrors=*/false);
    c.withhold<MirrorUpdate>();
    c.set_mirrors(true);
    c.await([&] { return c.extension(c.x).mark.has_value(); }, 1s);
    c.block_from_voters(c.x);
    const LockClient& a = c.clients.acquire(5, {.name = "x"});
    c.sim.run_for(300ms);
    REQUIRE(c.stats(c.x).holders == 1);
    REQUIRE(c.extension(c.y).mark);
    CHECK_FALSE(a.holds());
}

TEST_CASE("Mirror: the leader does not grant alone while its mark is being removed (M3)") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    c.agents.filter([&c](const SentDatagram& sent) {
        return sent.from == c.x && *sent.to < 3 && !c.extension(c.x).mark;
    });
    const LockClient& a = c.clients.acquire(5, {.name = "x"});
    c.await([&] { return !c.extension(c.x).mark; }, 1s);
    c.sim.run_for(300ms);
    REQUIRE(c.extension(c.y).mark);
    CHECK_FALSE(a.holds());
    c.pass_all();
    c.await([&] { return a.holds(); }, 300ms);
}

TEST_CASE("Mirror: the mirrors of an earlier epoch are not adopted (M4)") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    c.freeze({c.y, c.z});
    const LockClient& a = c.silent_holder();
    c.sim.run_for(50ms);
    c.await([&] { return c.extension(c.y).mark && c.extension(c.z).mark; }, 6s);
    c.sim.kill(c.x);
    CHECK_FALSE(c.outwaits(a));
}

TEST_CASE("Mirror: a mark is void once the voters have changed (M5)") {
    MirrorCluster c(GENERATE(from_range(seeds(1))), 5);
    const Hosts lagging{c.after(c.z), c.after(c.after(c.z))};
    c.freeze(lagging);
    const LockClient& a = c.silent_holder();
    election::ChangeVoters change;
    change.action = election::ChangeVoters::Action::Remove;
    change.name = c.sim.name(c.y);
    c.sim.leader_request(c.x, change);
    c.await([&] { return c.agents.record(lagging[0])->voters.size() == 4; }, 2s);
    REQUIRE(c.extension(lagging[0]).mark);
    SECTION("the leader dies") {
        for (const HostId voter : {c.x, c.y, c.z})
            c.sim.kill(voter);
        c.sim.boot(c.z);
        CHECK_FALSE(c.outwaits(a));
    }
    SECTION("the leader begins an epoch with the new voters") {
        c.pass_all();
        c.sim.run_for(1s);
        c.sim.kill(c.x);
        CHECK(c.outwaits(a));
    }
}

TEST_CASE("Mirror: a mark that a leader without mirrors has passed on is void (M6)") {
    MirrorCluster c(GENERATE(from_range(seeds(1))), 5);
    c.agents.drop_mirror_messages(c.y, true);
    c.transfer_to(c.y);
    const LockClient& a = c.silent_holder();
    REQUIRE(c.extension(c.y).mark);
    c.sim.kill(c.y);
    CHECK_FALSE(c.outwaits(a));
}

TEST_CASE("Mirror: a voter that has lost its mirror does not count (M7)") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    c.freeze({c.z});
    const LockClient& a = c.silent_holder();
    c.sim.kill(c.x);
    c.sim.kill(c.y);
    c.sim.boot(c.y);
    CHECK_FALSE(c.outwaits(a));
}

TEST_CASE("Mirror: a client that receives only a late response gets its whole lease (M8)") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    c.drop([](HostId, HostId to, const locks::Body&) { return to == 5; });
    LockClient& a = c.clients.acquire(5, {.name = "x"});
    c.sim.run_for(4s);
    c.pass_all();
    c.await([&] { return a.holds(); }, 1s);
    a.crash();
    c.await_succession(a, c.clients.acquire(4, {.name = "x"}), 11s);
}

TEST_CASE("Mirror: waiters keep their order, and an ended grace period stays ended (M9)") {
    MirrorCluster c(GENERATE(from_range(seeds(1))), 3, /*mirrors=*/false);
    LockClient& a = c.hold(5, {.name = "x"});
    const HostId second = c.fail_over();
    c.set_mirrors(true);
    c.sim.run_for(11s);
    const LockClient& b = c.queue(4, {.name = "x"});
    c.isolate(4);
    c.release(a);
    c.sim.kill(second);
    const LockClient& newcomer = c.clients.acquire(c.leader(), {.name = "x"});
    c.sim.run_for(100ms);
    c.reconnect(4);
    c.await([&] { return b.holds(); }, 900ms);
    CHECK_FALSE(newcomer.holds());
}

TEST_CASE("Mirror: the lease of an ended kept hold does not come back (M10)") {
    MirrorCluster c(GENERATE(from_range(seeds(1))));
    const bool ended_by_successor = GENERATE(false, true);
    c.withhold<MirrorUpdate>(
        [](const MirrorUpdate& update) { return update.entries.back().left_ms == 0; });
    const LockClient& a = c.hold(5, {.name = "x", .keep = true});
    if (ended_by_successor) {
        c.sim.kill(c.x);
        c.withhold<locks::MirrorReport>();
        REQUIRE(c.unkeep(c.leader(), "x", 5).state == locks::State::Released);
    } else {
        c.clients.unkeep(5, "x", 5, [](const auto& /*reply*/) {});
        c.await([&] { return c.extension(c.y).kept.empty(); }, 2s);
        c.sim.kill(c.x);
    }
    c.pass_all();
    const HostId successor = c.leader();
    c.sim.run_for(100ms);
    CHECK(c.ask(successor, locks::Keep{renewal_of(a)}).state != locks::State::Kept);
    CHECK(c.extension(successor).kept.empty());
}

}  // namespace
}  // namespace muster::sim
