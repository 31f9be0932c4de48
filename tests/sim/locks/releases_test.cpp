// The agent repeats recent releases (rule 23).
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

}  // namespace
}  // namespace muster::sim
