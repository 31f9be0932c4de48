// The agent repeats recent releases (docs/internals/locks.md, rule 23).
#include "tests/sim/locks/cluster.h"

namespace muster::sim {
namespace {

TEST_CASE("Releases: the agent repeats one that was lost after its client has exited") {
    LockCluster c(GENERATE(from_range(seeds(2))));
    LockClient& a = c.hold(3, {.name = "x", .ttl_ms = 30000});
    const LockClient& b = c.queue(4, {.name = "x"});
    c.isolate(3);
    a.release();
    c.sim.run_for(1500ms);
    a.crash();
    c.sim.run_for(2s);
    REQUIRE_FALSE(b.holds());
    c.reconnect(3);
    c.await([&] { return b.holds(); }, 1s);
}

TEST_CASE("Releases: a new leader gets one that its mirrors missed") {
    LockCluster c(GENERATE(from_range(seeds(2))));
    const HostId host = GENERATE(true, false) ? 3 : c.after(c.leader());
    LockClient& a = c.hold(host, {.name = "x", .ttl_ms = 30000});
    c.await_mirrors();
    c.withhold<locks::MirrorUpdate>();
    c.release(a);
    c.sim.kill(c.leader());
    c.pass_all();
    const LockClient& b = c.clients.acquire(4, {.name = "x"});
    c.await([&] { return b.holds(); }, 5s);
}

// Three clients take turns, as `muster lock` in a loop would. Each works for 3 s, and exits 3 s
// after it began to release. Every 15 s a holder's host is cut off for 6 s, just before its
// release.
TEST_CASE("Releases: a busy lock stays in use although its holders are cut off repeatedly") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    constexpr int steps = 3000;  // of 100 ms
    std::map<HostId, LockClient*> clients;
    for (const HostId host : {3U, 4U, 5U})
        clients[host] = &c.clients.acquire(host, {.name = "x"});
    int used = 0;
    int worked = 0;
    bool is_cut_due = false;
    for (int step = 0; step < steps; ++step) {
        c.sim.run_for(100ms);
        is_cut_due = is_cut_due || step % 150 == 0;
        for (auto& [host, client] : clients) {
            if (!client->holds())
                continue;
            ++used;
            if (++worked < 30)
                continue;
            worked = 0;
            if (std::exchange(is_cut_due, false)) {
                c.isolate(host);
                c.sim.after(6s, [&c, cut = host] { c.reconnect(cut); });
            }
            client->release();
            c.sim.after(3s, [exited = client] { exited->crash(); });
            client = &c.clients.acquire(host, {.name = "x"});
        }
    }
    CAPTURE(used, steps);
    CHECK(used > steps / 2);
}

}  // namespace
}  // namespace muster::sim
