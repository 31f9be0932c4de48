// The claims of `muster once`: at most one member wins each period of a job.
#include <algorithm>

#include "tests/sim/locks/cluster.h"

namespace muster::sim {
namespace {

using locks::State;
using Claims = std::vector<const JobClient*>;

Claims claim_everywhere(LockCluster& c) {
    Claims claims;
    for (HostId host = 0; host < LockCluster::members; ++host)
        claims.push_back(&c.clients.claim(host, "report"));
    return claims;
}

// Waits until all claims are decided, and returns how many ended as `state`.
std::ptrdiff_t count_outcomes(LockCluster& c, const Claims& claims, State state) {
    const auto is_decided = [](const JobClient* job) { return job->outcome.has_value(); };
    c.await([&] { return std::ranges::all_of(claims, is_decided); }, 10s);
    return std::ranges::count_if(claims,
                                 [state](const JobClient* job) { return job->ended_as(state); });
}

TEST_CASE("Jobs: exactly one member claims a period, whenever the leader dies") {
    const Duration delay = 1ms * GENERATE(0, 2, 4, 7, 12, 50);
    LockCluster c(GENERATE(from_range(seeds(1))));
    const Claims claims = claim_everywhere(c);
    c.sim.run_for(delay);
    c.fail_over();
    CHECK(count_outcomes(c, claims, State::Claimed) == 1);
    CHECK(count_outcomes(c, claims, State::Taken) == 5);
}

TEST_CASE("Jobs: a claim that is not committed is neither won nor reported as taken") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const HostId leader = c.leader();
    c.block_to_voters(leader);
    const Claims claims{&c.clients.claim(3, "report"), &c.clients.claim(4, "report")};
    c.sim.run_for(500ms);
    REQUIRE(c.extension(leader).jobs.size() == 1);
    CHECK_FALSE(claims[0]->outcome);
    CHECK_FALSE(claims[1]->outcome);
    c.sim.kill(leader);
    CHECK(count_outcomes(c, claims, State::Claimed) == 1);
}

TEST_CASE("Jobs: each period has one winner with skewed clocks and failovers, in one entry") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    for (HostId host = 0; host < LockCluster::members; ++host)
        c.sim.step_wall(host, 5s * host - 12s);
    // Each host claims when its own clock enters a period, as cron does.
    Claims claims;
    constexpr int periods = 3;
    for (HostId host = 0; host < LockCluster::members; ++host) {
        const Duration first = 61s - c.sim.elapsed() - (5s * host - 12s);
        for (int period = 0; period < periods; ++period) {
            c.sim.after(first + period * 1min,
                        [&, host] { claims.push_back(&c.clients.claim(host, "report")); });
        }
    }
    while (claims.size() < periods * LockCluster::members) {
        c.sim.run_for(17s);
        c.fail_over();
    }
    CHECK(count_outcomes(c, claims, State::Claimed) == periods);
    CHECK(count_outcomes(c, claims, State::Refused) == 0);
    CHECK(c.extension(c.leader()).jobs.size() == 1);
}

TEST_CASE("Jobs: one wrong clock claims no other period, even on the leader") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const HostId host = GENERATE(false, true) ? c.leader() : 3;
    c.sim.step_wall(host, 1h * GENERATE(-1, 1));
    c.sim.run_for(1s);
    const Claims claims = claim_everywhere(c);
    CHECK(count_outcomes(c, claims, State::Claimed) == 1);
    REQUIRE(claims[host]->ended_as(State::Refused));
    CHECK(claims[host]->outcome->reason == locks::Reason::Clock);
}

TEST_CASE("Jobs: a period is not claimed again after all clocks were set back") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    for (const Duration step : {0s, 60s, -60s}) {
        for (HostId host = 0; host < LockCluster::members; ++host)
            c.sim.step_wall(host, step);
        c.sim.run_for(1s);
        CHECK(count_outcomes(c, claim_everywhere(c), State::Claimed) == (step < 0s ? 0 : 1));
    }
}

}  // namespace
}  // namespace muster::sim
