#include "agent/features/diagnostics/lock_findings.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::diagnostics;
using Catch::Matchers::Contains;
using namespace std::chrono_literals;

namespace {

std::vector<api::Finding> lock_findings(const LockFacts& facts) {
    Report report;
    diagnose(facts, report);
    return report.findings;
}

}  // namespace

TEST_CASE("lock_findings: a kept hold is reported if its member is down, but not in a reboot") {
    using cluster::Status;
    const auto [status, age, is_reported] = GENERATE(table<Status, Duration, bool>({
        {Status::Alive, 1h, false},
        {Status::Left, 1min, false},
        {Status::Left, 10min, true},
        {Status::Failed, 1s, true},
        {Status::None, 0s, true},
    }));
    const auto found = lock_findings({.keepers = {{"reboot", "n2", status, age}}});
    REQUIRE(found.size() == (is_reported ? 1U : 0U));
    if (is_reported)
        CHECK_THAT(found[0].remedy, Contains("muster unlock reboot --member n2"));
}

TEST_CASE("lock_findings: each limit is reported from seven eighths") {
    LockFacts facts;
    facts.table.holders = 1000;
    facts.table.waiters = 791;
    facts.table.kept = 223;
    facts.table.jobs = 874;
    facts.table.record_bytes = 787;
    CHECK(lock_findings(facts).empty());
    for (std::size_t* used :
         {&facts.table.waiters, &facts.table.kept, &facts.table.jobs, &facts.table.record_bytes}) {
        ++*used;
    }
    const auto found = lock_findings(facts);
    REQUIRE(found.size() == 4);
    CHECK(found[0].evidence == "1792 of 2048 entries are in use");
}

TEST_CASE("lock_findings: losses and refusals are reported for ten minutes") {
    const TimePoint now = TimePoint() + 1h;
    RecentLockProblems problems;
    CHECK(lock_findings(problems.facts(now)).empty());
    locks::Reply refusal;
    refusal.state = locks::State::Refused;
    refusal.reason = locks::Reason::TooManyJobs;
    refusal.error = "too many jobs";
    problems.on_reply(now, refusal);
    problems.on_loss(now, {history::Kind::LockLost, "db", 7, 0, history::lock_unavailable});
    const auto found = lock_findings(problems.facts(now + 9min));
    REQUIRE(found.size() == 2);
    CHECK(found[0].evidence == "too many jobs");
    CHECK_THAT(found[1].evidence, Contains("lost lock db (slot 0, token 7): no leader"));
    CHECK(lock_findings(problems.facts(now + 10min)).empty());
}

TEST_CASE("lock_findings: a request in a cluster without voters is no problem") {
    const TimePoint now = TimePoint() + 1h;
    RecentLockProblems problems;
    locks::Reply reply;
    reply.reason = locks::Reason::NoVoters;
    reply.error = "add voters";
    problems.on_reply(now, reply);
    CHECK(lock_findings(problems.facts(now)).empty());
}
