// Waiters that are drained or cannot receive, and many waiters during an election.
#include <map>

#include "agent/features/locks/driver/lock_driver.h"
#include "tests/sim/locks/cluster.h"

namespace muster::sim {
namespace {

TEST_CASE("Waiters: those on drained members are served last, also by the next leader") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const locks::Holder::Options options{.name = "x"};
    LockClient* holder = &c.hold(5, options);
    LockClient& first_drained = c.queue(3, options);
    LockClient& second_drained = c.queue(3, options);
    LockClient& first = c.queue(4, options);
    LockClient& second = c.queue(5, options);
    c.sim.drain(3, Duration::max());
    c.sim.run_for(3s);
    if (GENERATE(false, true)) {
        c.await_mirrors();
        c.fail_over();
    }
    for (LockClient* next : {&first, &second, &first_drained, &second_drained}) {
        c.release(*holder);
        c.await([&] { return next->holds(); }, 2s);
        holder = next;
    }
}

TEST_CASE("Waiters: a member that cannot receive delays a lock once, and is served when it can") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const locks::Holder::Options options{.name = "x", .ttl_ms = 4000};
    LockClient& first = c.hold(4, options);
    const std::vector<const LockClient*> deaf{&c.queue(3, options), &c.queue(3, options),
                                              &c.queue(3, options)};
    c.sim.network().block_host(3, /*in=*/true, /*out=*/false);
    c.release(first);
    LockClient& healthy = c.clients.acquire(5, options);
    c.await([&] { return healthy.holds(); }, 6s);
    c.release(healthy);
    c.sim.run_for(1s);
    c.release(c.hold(4, options));

    c.reconnect(3);
    c.await([&] { return deaf[0]->holds() || deaf[1]->holds() || deaf[2]->holds(); }, 1s);
}

TEST_CASE("Waiters: a client that renews without its token keeps its lease") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const HostId host = GENERATE(false, true) ? c.leader() : 3;
    const locks::Hold hold{.name = "x", .id = c.clients.next_id(), .ttl_ms = 2000};
    const locks::Token token = c.ask(host, hold).token;
    for (int i = 0; i < 5; ++i) {
        c.sim.run_for(1500ms);
        const locks::Reply reply = c.ask(host, hold);
        CHECK(reply.state == locks::State::Held);
        CHECK(reply.token == token);
    }
}

// Run it with --success to see the figures.
TEST_CASE("Waiters: 1,000 on 25 members neither flood the voters nor lose their order") {
    constexpr HostId members = 25;
    Options options = LockCluster::with_election();
    options.node.swim.compression = false;  // it would take most of the test's time
    Sim sim(GENERATE(from_range(seeds(1))), options);
    Agents agents(sim, 3 + members, 3);
    LockChecker checker(agents);
    LockClients clients(agents, checker);
    REQUIRE(sim.run_until([&] { return agents.leader() && sim.converged(); }, 1min));
    LockClient& holder = clients.acquire(3, {.name = "x"});
    sim.run_for(1s);
    const LockClient& first = clients.acquire(4, {.name = "x"});
    sim.run_for(100ms);
    for (HostId i = 1; i < 1000; ++i) {
        clients.acquire(3 + i % members, {.name = "x"});
        sim.run_for(250us);
    }
    sim.run_for(500ms);

    const HostId old = *agents.leader();
    const TimePoint killed = sim.now();
    std::map<std::pair<HostId, Duration::rep>, unsigned> received;
    unsigned peak_per_10_ms = 0;
    unsigned while_leaderless = 0;
    sim.tap([&](const SentDatagram& sent) {
        if (sent.from >= 3 && *sent.to < 3 && sent.to != old) {
            peak_per_10_ms =
                std::max(peak_per_10_ms, ++received[{*sent.to, (sent.at - killed) / 10ms}]);
            while_leaderless += agents.leader() ? 0U : 1U;
        }
    });
    sim.kill(old);
    holder.release();
    REQUIRE(sim.run_until([&] { return agents.leader().has_value(); }, 5s));
    const auto election_ms = (sim.now() - killed) / 1ms;
    REQUIRE(sim.run_until([&] { return first.holds(); }, 15s));
    const auto grant_ms = (sim.now() - killed) / 1ms;
    sim.run_for(1200ms);

    CAPTURE(election_ms, grant_ms, while_leaderless, peak_per_10_ms);
    CHECK(grant_ms - election_ms < 500);
    CHECK(peak_per_10_ms < 250);
    const HostId leader = *agents.leader();
    CHECK(sim.node(leader).feature<LockDriver>().stats(sim.local_time(leader)).waiters == 999);
    CHECK(checker.broken().empty());
}

}  // namespace
}  // namespace muster::sim
