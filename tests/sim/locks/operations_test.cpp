// What operators do with locks and jobs: read ages, revoke holders, and list and remove jobs.
#include "agent/features/locks/jobs.h"
#include "tests/sim/locks/cluster.h"

namespace muster::sim {
namespace {

using locks::State;

locks::Reply revoke_lease(LockCluster& c, const LockClient& client) {
    c.checker.begin_revoke(client.holder().token());
    return c.ask(5, locks::Revoke{"x", client.holder().token()});
}

TEST_CASE("Lock listing: a holder's age survives a handover and a crash, or else is unknown") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.hold(3, {.name = "x"});
    const TimePoint granted = c.sim.now();
    const auto listed_age = [&c] {
        c.sim.run_for(3s);
        return c.ask(4, locks::List{}).entries.at(0).age_ms;
    };
    const auto check_age = [&] {
        const std::chrono::milliseconds age(listed_age().value());
        CHECK(std::chrono::abs(c.sim.now() - granted - age) < 200ms);
    };
    check_age();
    c.transfer_to(c.after(c.leader()));
    check_age();
    c.fail_over();
    check_age();
    c.set_mirrors(false);
    c.fail_over();
    CHECK_FALSE(listed_age());
}

TEST_CASE("Revocation: the holder learns the cause, and its release frees the slot") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    LockClient& a = c.hold(3, {.name = "x"});
    const LockClient& b = c.queue(4, {.name = "x"});
    CHECK(revoke_lease(c, a).state == State::Released);
    c.await([&] { return a.phase() == LockPhase::Lost; }, 1s);
    CHECK(a.holder().last_reply().reason == locks::Reason::Revoked);
    c.sim.run_for(1s);
    CHECK_FALSE(b.holds());
    c.release(a);
    c.await([&] { return b.holds(); }, 100ms);
    CHECK(revoke_lease(c, a).state == State::Released);
    c.sim.run_for(1s);
    CHECK(b.holds());
}

TEST_CASE("Revocation: the slot of a silent holder stays taken until its lease ends") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const std::string change = GENERATE("none", "transfer", "crash");
    LockClient& a = c.hold(3, {.name = "x"});
    a.crash();
    c.await_mirrors();
    CHECK(revoke_lease(c, a).grace_ms > 9000);
    if (change == "transfer")
        c.transfer_to(c.after(c.leader()));
    if (change == "crash")
        c.fail_over();
    c.sim.run_for(100ms);
    CHECK(c.ask(4, locks::List{}).entries.at(0).revoked);
    CHECK(c.ask(3, renewal_of(a)).state == State::Lost);
    c.await_succession(a, c.clients.acquire(4, {.name = "x"}), 11s);
}

TEST_CASE("Revocation: a kept hold and an unknown token are reported, and nothing ends") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const LockClient& a = c.hold(3, {.name = "x", .keep = true});
    CHECK(revoke_lease(c, a).state == State::Kept);
    CHECK(c.ask(4, locks::Revoke{"x", 1}).state == State::Lost);
    CHECK(c.extension(c.leader()).kept.size() == 1);
}

TEST_CASE("Job listing: all pages arrive, and a late removal spares a later claim") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const auto claim = [&c](const Bytes& name) {
        const JobClient& job = c.clients.claim(3, name);
        c.await([&] { return job.ended_as(State::Claimed); }, 2s);
        return job.claim;
    };
    for (int i = 0; i < 20; ++i)
        claim("job-" + std::to_string(i));
    locks::ClaimJob report = claim("report");
    const std::vector<locks::JobEntry> jobs = c.ask(4, locks::ListJobs{}).jobs;
    REQUIRE(jobs.size() == 21);
    CHECK(jobs.back().end == jobs.back().start + report.period);
    CHECK(jobs.back().member == c.sim.name(3));
    CHECK(jobs.back().hash == locks::make_job({jobs.back().name}).hash);

    const locks::Reply removed = c.ask(4, locks::RemoveJob{"report"});
    CHECK(removed.state == State::Released);
    CHECK(removed.token != 0);
    CHECK(c.ask(4, locks::RemoveJob{"report"}).token == 0);
    report.id = c.clients.next_id();
    CHECK(c.ask(4, report).state == State::Claimed);
    c.ask(4, locks::RemoveJob{"report", 0, removed.token});
    CHECK(c.ask(4, locks::ListJobs{}).jobs.size() == 21);
    c.ask(4, locks::RemoveJob{"", locks::make_job(report).hash});
    CHECK(c.ask(4, locks::ListJobs{}).jobs.size() == 20);
}

TEST_CASE("Job outcome: it survives a failover, and does not free the period") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const JobClient& job = c.clients.claim(3, "report");
    c.await([&] { return job.ended_as(State::Claimed); }, 2s);
    CHECK_FALSE(c.ask(4, locks::ListJobs{}).jobs.at(0).exit_code);
    locks::ClaimJob request = job.claim;
    request.exit_code = 7;
    REQUIRE(c.ask(3, request).state == State::Released);
    c.fail_over();
    c.sim.run_for(1s);
    const locks::JobEntry listed = c.ask(4, locks::ListJobs{}).jobs.at(0);
    CHECK(listed.exit_code == 7);
    CHECK(listed.member == c.sim.name(3));
    request.id = c.clients.next_id();
    request.exit_code.reset();
    const locks::Reply repeat = c.ask(3, request);
    CHECK(repeat.state == State::Taken);
    CHECK(repeat.exit_code == 7);
}

TEST_CASE("Revocation: a new leader does not report a token as gone while it may be reclaimed") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(false);
    LockClient& a = c.hold(3, {.name = "x"});
    a.pause();
    REQUIRE(revoke_lease(c, a).state == State::Released);
    c.fail_over();
    c.sim.run_for(1s);
    CHECK(revoke_lease(c, a).grace_ms > 0);
    a.resume();
    c.sim.run_for(1s);
    REQUIRE(a.holds());  // the crash has cancelled the revocation
    CHECK(revoke_lease(c, a).state == State::Released);
    c.await([&] { return a.phase() == LockPhase::Lost; }, 1s);
    c.sim.run_for(11s);
    CHECK(revoke_lease(c, a).grace_ms == 0);
}

}  // namespace
}  // namespace muster::sim
