// Jobs and kept holds on their way to the annex.
#include <algorithm>

#include "tests/sim/locks/cluster.h"

namespace muster::sim {
namespace {

// Claims this many jobs at once, and returns how many claims ended as `state`.
std::ptrdiff_t claim_jobs(LockCluster& c, std::size_t count, locks::State state) {
    std::vector<const JobClient*> jobs(count);
    for (std::size_t i = 0; i < count; ++i)
        jobs[i] = &c.clients.claim(4, "job" + std::to_string(i));
    for (const JobClient* job : jobs)
        c.await([job] { return job->outcome.has_value(); }, 10s);
    return std::ranges::count_if(jobs,
                                 [state](const JobClient* job) { return job->ended_as(state); });
}

election::Reply enable_annex(LockCluster& c) {
    const RequestId request = c.sim.leader_request(c.leader(), election::EnableAnnex{});
    c.await([&] { return c.sim.leader_reply(request) != nullptr; }, 10s);
    return *c.sim.leader_reply(request);
}

TEST_CASE("Annex: rows move there when they outgrow the record, and survive any crash") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.hold(3, {.name = "reboot", .keep = true});
    REQUIRE(claim_jobs(c, 32, locks::State::Claimed) == 32);
    CHECK_FALSE(c.agents.record(c.leader())->annex);
    c.sim.after(1ms * GENERATE(2, 5, 9, 14, 100), [&c] {
        for (HostId voter = 0; voter < 3; ++voter) {
            c.sim.crash(voter);
            c.sim.boot(voter);
        }
    });
    CHECK(claim_jobs(c, 50, locks::State::Claimed) == 18);
    c.sim.run_for(1s);
    c.fail_over();
    CHECK(claim_jobs(c, 50, locks::State::Taken) == 50);
    CHECK(c.extension(c.leader()).kept.size() == 1);
}

TEST_CASE("Annex: a new leader lists the names and hosts of jobs and the ages of kept holds") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const bool enabled = GENERATE(false, true);
    if (enabled)
        REQUIRE(enable_annex(c).error.empty());
    c.hold(3, {.name = "reboot", .keep = true});
    const TimePoint kept_at = c.sim.now();
    REQUIRE(claim_jobs(c, 1, locks::State::Claimed) == 1);
    c.fail_over();
    c.sim.run_for(5s);
    const locks::JobEntry job = c.ask(5, locks::ListJobs{}).jobs.at(0);
    CHECK(job.name == "job0");
    CHECK(job.member == c.sim.name(4));
    const auto age_ms = c.ask(5, locks::List{}).entries.at(0).age_ms;
    REQUIRE(age_ms.has_value() == enabled);
    if (enabled)
        CHECK(std::chrono::abs(c.sim.now() - kept_at - std::chrono::milliseconds(*age_ms)) < 2s);
}

TEST_CASE("Annex: without it, the names of jobs use only the record's spare room") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const auto named = [&c] {
        const std::vector<locks::Job> jobs = c.extension(c.leader()).jobs;
        return std::ranges::count_if(jobs, [](const locks::Job& job) { return !job.name.empty(); });
    };
    REQUIRE(claim_jobs(c, 16, locks::State::Claimed) == 16);
    CHECK(named() == 16);
    election::Record record = *c.agents.record(c.leader());
    CHECK_FALSE(record.annex);
    record.once.assign(election::max_once, {UINT64_MAX, UINT32_MAX});
    CHECK(election::greatest_size(record) <= election::max_extended_size);
}

TEST_CASE("Annex: a refused job names what keeps the annex from being used") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    REQUIRE(claim_jobs(c, 32, locks::State::Claimed) == 32);
    const auto refusal = [&c] {
        const JobClient& job = c.clients.claim(4, "one-more");
        c.await([&] { return job.ended_as(locks::State::Refused); }, 10s);
        return job.outcome->error;
    };
    const HostId old = c.leader();
    c.sim.kill(old);
    CHECK_THAT(refusal(), Catch::Contains(c.sim.name(old) + " is down"));
    c.sim.boot(old);
    c.sim.run_for(5s);
    CHECK(claim_jobs(c, 33, locks::State::Claimed) == 1);
}

}  // namespace
}  // namespace muster::sim
