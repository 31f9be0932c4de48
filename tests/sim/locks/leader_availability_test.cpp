// Slow disks and failing commands must not cost the locks their leader.
#include <algorithm>

#include "tests/sim/locks/cluster.h"

namespace muster::sim {
namespace {

TEST_CASE("Slow disks: a claim is slow, but the leader and the holders stay") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const LockClient& holder = c.hold(3, {.name = "x"});
    const election::Term term = c.agents.record(c.leader())->key.term;
    const Duration delay = 1ms * GENERATE(400, 2000);
    for (HostId voter = 0; voter < 3; ++voter)
        c.sim.set_disk(voter, {.delay_min = delay, .delay_mean = delay});
    const JobClient& job = c.clients.claim(4, "report");
    c.await([&] { return job.ended_as(locks::State::Claimed); }, 5 * delay);
    CHECK(c.agents.record(c.leader())->key.term == term);
    CHECK(holder.holds());
}

TEST_CASE("Slow disks: a dead leader is replaced, whether one survivor is slow or both") {
    LockCluster c(GENERATE(from_range(seeds(2))));
    const HostId old = c.leader();
    const Duration delay = 1ms * GENERATE(400, 1500);
    const DiskHealth slow{.delay_min = delay, .delay_mean = delay};
    c.sim.set_disk(c.after(old), slow);
    if (GENERATE(false, true))
        c.sim.set_disk(c.after(c.after(old)), slow);
    c.sim.kill(old);
    // An election has three writes of two slots each. Allow for one split vote.
    c.await([&] { return c.agents.leader().has_value(); }, 3s + 12 * delay);
}

// Waits on `host` as `muster run` does. Returns whether the command may start within `bound`.
bool starts_within(LockCluster& c, HostId host, Duration bound) {
    for (const TimePoint end = c.sim.now() + bound; c.sim.now() < end; c.sim.run_for(100ms)) {
        const RequestId claim = c.sim.leader_request(host, election::LeaseClaim{1, "app", true});
        if (c.sim.leader_reply(claim)->error.empty())
            return true;
    }
    return false;
}

// Runs the command on the leader, where it exits with a long hold-off. Returns that host.
HostId run_and_exit(LockCluster& c) {
    const HostId host = c.leader();
    REQUIRE(starts_within(c, host, 100ms));
    c.sim.leader_request(host, election::Released{1, true, 1h});
    c.await([&] { return c.agents.leader().has_value(); }, 200ms);
    c.sim.run_for(200ms);
    return host;
}

TEST_CASE("Leader commands: an idle leader hands over to a host that is held off") {
    LockCluster c(GENERATE(from_range(seeds(1))), GENERATE(2U, 3U));
    const HostId host = run_and_exit(c);
    CHECK(c.leader() != host);
    CHECK(starts_within(c, host, 3s));
}

TEST_CASE("Leader commands: a hold-off on every voter stops neither cron nor a transfer") {
    LockCluster c(GENERATE(from_range(seeds(1))), 2);
    const HostId first = run_and_exit(c);
    const HostId last = run_and_exit(c);
    CHECK_FALSE(starts_within(c, last, 1s));
    CHECK_FALSE(starts_within(c, first, 5s));
    const RequestId cron = c.sim.leader_request(last, election::LeaseClaim{2, "app", false});
    CHECK(c.sim.leader_reply(cron)->error.empty());
    c.sim.leader_request(last, election::Released{2});
    c.transfer_to(first);
    CHECK(starts_within(c, first, 100ms));
}

TEST_CASE("Leader commands: a host that is held off succeeds a dead leader only as a last resort") {
    LockCluster c(GENERATE(from_range(seeds(3))));
    const HostId first = run_and_exit(c);
    const bool is_last_resort = GENERATE(false, true);
    if (is_last_resort)
        run_and_exit(c);
    c.sim.kill(c.leader());
    c.await([&] { return c.agents.leader().has_value(); }, 3s);
    CHECK((is_last_resort || c.leader() != first));
}

TEST_CASE("Leader commands: leadership does not return to a host that an operator holds off") {
    LockCluster c(GENERATE(from_range(seeds(1))), 2);
    const HostId resigned = c.leader();
    c.sim.leader_request(resigned, election::Resign{{}, 1h});
    run_and_exit(c);
    CHECK(c.leader() != resigned);
}

TEST_CASE("Leader commands: one that fails everywhere is held off, but its voters are not") {
    const HostId voters = GENERATE(1U, 2U, 3U);
    LockCluster c(GENERATE(from_range(seeds(1))), voters);
    const LockClient& holder = c.hold(3, {.name = "x", .ttl_ms = 4000});
    std::vector<int> runs(voters);
    TimePoint led_at = c.sim.now();
    const auto keep_failing_for = [&](Duration span) {
        for (const TimePoint end = c.sim.now() + span; c.sim.now() < end; c.sim.run_for(100ms)) {
            led_at = c.agents.leader() ? c.sim.now() : led_at;
            REQUIRE(c.sim.now() - led_at < 1s);
            for (HostId host = 0; host < voters; ++host) {
                const RequestId claim =
                    c.sim.leader_request(host, election::LeaseClaim{1, "broken", true});
                if (c.sim.leader_reply(claim)->error.empty()) {
                    ++runs[host];
                    c.sim.leader_request(host, election::Released{1, true, 10s});
                }
            }
        }
    };
    keep_failing_for(9s);
    CHECK(runs == std::vector<int>(voters, 1));
    const RequestId other = c.sim.leader_request(c.leader(), election::LeaseClaim{2, "other"});
    CHECK(c.sim.leader_reply(other)->error.empty());
    c.sim.leader_request(c.leader(), election::Released{2});
    keep_failing_for(5s);
    CHECK(*std::ranges::max_element(runs) == 2);
    CHECK(holder.holds());
}

}  // namespace
}  // namespace muster::sim
