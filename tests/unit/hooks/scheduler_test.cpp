// Tests the order and retries of hook runs, using a fake clock.
#include <catch2/catch.hpp>

#include <algorithm>

#include "agent/features/hooks/scheduler.h"
#include "tests/unit/hooks/scheduler_script.h"

namespace muster::hooks {
namespace {

using history::Kind;
using What = history::DeliveryOutcome::Type;
using namespace std::chrono_literals;

TEST_CASE("Scheduler: runs a delivery and completes it on success") {
    SchedulerScript script({hook("h")});
    script.add("h", 1, Kind::MemberJoin, "n1");
    REQUIRE(script.tick() == std::vector<std::string>{"h: 1"});
    CHECK(script.tick().empty());
    script.succeeds("h: 1");
    CHECK(script.outcomes() == std::vector<std::string>{"h 1 done"});
    CHECK(script.status("h").done == 1);
    CHECK(script.status("h").waiting == 0);
}

TEST_CASE("Scheduler: runs one member's deliveries in order, and others concurrently") {
    Spec spec = hook("h");
    spec.concurrency = 3;
    SchedulerScript script({spec});
    script.add("h", 1, Kind::MemberFailed, "n1");
    script.add("h", 2, Kind::MemberJoin, "n1");
    script.add("h", 3, Kind::MemberJoin, "n2");
    CHECK(script.tick() == std::vector<std::string>{"h: 1", "h: 3"});
    script.succeeds("h: 3");
    CHECK(script.tick().empty());
    script.succeeds("h: 1");
    CHECK(script.tick() == std::vector<std::string>{"h: 2"});
}

TEST_CASE("Scheduler: enforces each hook's concurrency limit separately") {
    Spec two = hook("two");
    two.concurrency = 2;
    SchedulerScript script({two, hook("one")});
    for (std::uint64_t seq = 1; seq <= 5; ++seq) {
        script.add("two", seq, Kind::MemberJoin, "n" + std::to_string(seq));
        script.add("one", seq, Kind::MemberJoin, "n" + std::to_string(seq));
    }
    CHECK(script.tick() == std::vector<std::string>{"two: 1", "two: 2", "one: 1"});
}

TEST_CASE("Scheduler: a retry blocks only the same member's deliveries") {
    SchedulerScript script({hook("h")});
    script.add("h", 1, Kind::MemberFailed, "n1");
    script.add("h", 2, Kind::MemberJoin, "n1");
    script.add("h", 3, Kind::MemberJoin, "n2");
    CHECK(script.tick() == std::vector<std::string>{"h: 1"});
    script.fails("h: 1");
    CHECK(script.outcomes() == std::vector<std::string>{"h 1 again 1"});
    CHECK(script.tick() == std::vector<std::string>{"h: 3"});
    script.succeeds("h: 3");
    CHECK(script.tick().empty());
    CHECK(script.wait_until_due() >= 750ms);
    CHECK(script.tick() == std::vector<std::string>{"h: 1 (try 2)"});
    script.succeeds("h: 1");
    CHECK(script.tick() == std::vector<std::string>{"h: 2"});
}

TEST_CASE("Scheduler: retries back off and end in a dead letter within ten minutes") {
    SchedulerScript script({hook("h")});
    script.add("h", 1, Kind::MemberFailed, "n1");
    script.add("h", 2, Kind::MemberJoin, "n1");
    Duration all{};
    for (unsigned attempt = 1; attempt <= 5; ++attempt) {
        REQUIRE(script.tick().size() == 1);
        script.fails("h: 1", 3);
        CHECK(script.outcomes() ==
              std::vector<std::string>{"h 1 again " + std::to_string(attempt)});
        all += script.wait_until_due();
    }
    CHECK(all > 4min);
    CHECK(all < 10min);
    REQUIRE(script.tick().size() == 1);
    script.fails("h: 1", 3);
    CHECK(script.outcomes() == std::vector<std::string>{"h 1 dead 6"});
    CHECK(script.status("h").given_up == 1);
    CHECK(script.tick() == std::vector<std::string>{"h: 2"});
}

TEST_CASE("Scheduler: a run that cannot start is retried and is not a failure") {
    SchedulerScript script({hook("h")});
    script.add("h", 1, Kind::MemberFailed, "n1");
    for (int i = 0; i < 10; ++i) {
        CHECK(script.tick() == std::vector<std::string>{"h: 1"});
        script.cannot_run("h: 1");
        CHECK(script.outcomes().empty());
        (void)script.wait_until_due();
    }
    CHECK(script.status("h").breaker == CircuitBreaker::State::Closed);
    CHECK(script.status("h").failed == 0);
}

TEST_CASE("Scheduler: pauses the queue when a run cannot start") {
    SchedulerScript script({hook("h")});
    script.add("h", 1, Kind::MemberFailed, "n1");
    script.add("h", 2, Kind::MemberFailed, "n2");
    CHECK(script.tick() == std::vector<std::string>{"h: 1"});
    script.cannot_run("h: 1");
    CHECK(script.tick().empty());
    (void)script.wait_until_due();
    CHECK(script.tick() == std::vector<std::string>{"h: 2"});  // delivery 1 does not starve it
}

TEST_CASE("Scheduler: resumes the attempt count and backoff after a restart") {
    SchedulerScript script({hook("h")});
    history::Delivery delivery = script.delivery("h", 7, Kind::MemberJoin, "n1");
    delivery.attempts = 5;
    delivery.next_ns = script.wall_ns() + Duration(100s).count();
    script.add(delivery);
    CHECK(script.tick().empty());
    CHECK(script.wait_until_due() == 100s);
    CHECK(script.tick() == std::vector<std::string>{"h: 7 (try 6)"});
    script.fails("h: 7");
    CHECK(script.outcomes() == std::vector<std::string>{"h 7 dead 6"});
}

TEST_CASE("Scheduler: a restart hides neither the age of a stuck event nor its next retry") {
    SchedulerScript script({hook("h")});
    history::Delivery stuck = script.delivery("h", 1, Kind::UserEvent, "deploy");
    script.pass(1h);
    stuck.attempts = 15;
    stuck.next_ns = script.wall_ns() + Duration(100s).count();
    script.restore({stuck});
    script.pass(10s);
    const HookStatus status = script.status("h");
    CHECK(status.oldest == 1h + 10s);
    CHECK(status.downtime == 0s);
    CHECK(status.is_failing);
    CHECK(status.last_why == "attempt 15 failed before the agent restarted");
    CHECK(status.waiting_reason.ends_with("is due in 90 s"));
}

TEST_CASE("Scheduler: a long shutdown ages an event, but does not count against the hook") {
    SchedulerScript script({hook("h")});
    history::Delivery left = script.delivery("h", 1, Kind::MemberLeave, "self");
    left.attempts = GENERATE(0U, 1U);
    left.next_ns = left.attempts == 0 ? 0 : script.wall_ns() + Duration(1s).count();
    script.pass(48h);
    script.restore({left});
    CHECK(script.status("h").oldest == 48h);
    CHECK(script.status("h").downtime == 48h);
    CHECK_FALSE(script.status("h").is_failing);
    script.fails(script.tick().at(0));
    CHECK(script.status("h").downtime >= 48h - 1s);
    script.wait_until_due();
    script.add("h", 2, Kind::MemberJoin, "self");
    script.succeeds(script.tick().at(0));
    CHECK(script.status("h").oldest == 0s);
}

TEST_CASE("Scheduler: bounds the retry delay if the wall clock was set back") {
    SchedulerScript script({hook("h")});
    history::Delivery delivery = script.delivery("h", 7, Kind::MemberJoin, "n1");
    delivery.attempts = 1;
    delivery.next_ns = script.wall_ns() + Duration(24h * 40).count();
    script.add(delivery);
    CHECK(script.tick().empty());
    CHECK(script.wait_until_due() < 10min);
}

TEST_CASE("Scheduler: repeated failures open the breaker, which keeps the queue and retries") {
    SchedulerScript script({hook("h")});
    for (std::uint64_t seq = 1; seq <= 8; ++seq)
        script.add("h", seq, Kind::MemberJoin, "n" + std::to_string(seq));
    for (int i = 1; i <= 5; ++i) {
        const std::vector<std::string> started = script.tick();
        REQUIRE(started.size() == 1);
        script.fails(started.front());
    }
    CHECK(script.status("h").breaker == CircuitBreaker::State::Open);
    CHECK(script.tick().empty());
    CHECK(script.status("h").waiting == 8);
    (void)script.outcomes();
    // A trial does not count as an attempt, and each trial uses a different delivery.
    std::vector<std::string> tried;
    Duration pause = 30s;
    for (int trial = 0; trial < 12; ++trial) {
        CHECK(script.wait_until_breaker("h") == pause);
        const std::vector<std::string> started = script.tick();
        REQUIRE(started.size() == 1);
        tried.push_back(started.front());
        script.fails(started.front());
        CHECK(script.outcomes().empty());
        pause = std::min<Duration>(2 * pause, 10min);
    }
    std::ranges::sort(tried);
    CHECK(std::ranges::unique(tried).begin() - tried.begin() == 8);
    CHECK(script.status("h").waiting == 8);
    (void)script.wait_until_breaker("h");
    const std::vector<std::string> last = script.tick();
    REQUIRE(last.size() == 1);
    script.succeeds(last.front());
    CHECK(script.status("h").breaker == CircuitBreaker::State::Closed);
    CHECK(script.tick().size() == 1);
}

TEST_CASE("Scheduler: a skipped run does not affect the circuit breaker") {
    SchedulerScript script({hook("h")});
    for (std::uint64_t seq = 1; seq <= 6; ++seq)
        script.add("h", seq, Kind::MemberJoin, "n" + std::to_string(seq));
    for (int i = 1; i <= 5; ++i)
        script.fails(script.tick().at(0));
    (void)script.outcomes();
    (void)script.wait_until_breaker("h");
    CHECK(script.tick() == std::vector<std::string>{"h: 1 (try 2)"});
    script.skip_run("h: 1", {1});
    CHECK(script.outcomes() == std::vector<std::string>{"h 1 done"});
    CHECK(script.status("h").breaker == CircuitBreaker::State::HalfOpen);
    CHECK(script.status("h").done == 0);
    CHECK(script.status("h").skipped == 1);
    CHECK(script.status("h").waiting == 5);
}

TEST_CASE("Scheduler: one failing delivery does not open the circuit breaker") {
    SchedulerScript script({hook("h")});
    script.add("h", 1, Kind::MemberFailed, "bad");
    for (int i = 0; i < 6; ++i) {
        (void)script.tick();
        script.fails("h: 1");
        if (i < 5)
            (void)script.wait_until_due();
    }
    CHECK(script.status("h").breaker == CircuitBreaker::State::Closed);
    CHECK(script.outcomes().back() == "h 1 dead 6");
}

TEST_CASE("Scheduler: a leader-only hook waits for a leader and is skipped on followers") {
    Spec spec = hook("h");
    spec.only = Spec::Only::Leader;
    SchedulerScript script({spec});
    script.conditions = {};
    script.add("h", 1, Kind::MemberFailed, "n1");
    CHECK(script.tick().empty());
    SECTION("this agent becomes the leader") {
        script.conditions = {.is_leader = true, .leader_known = true};
        CHECK(script.tick() == std::vector<std::string>{"h: 1"});
    }
    SECTION("another member becomes the leader") {
        script.conditions = {.leader_known = true};
        CHECK(script.tick().empty());
        CHECK(script.outcomes() == std::vector<std::string>{"h 1 done"});
        CHECK(script.status("h").skipped == 1);
    }
    SECTION("the wait begins only when the agent has a view") {
        script.conditions = {.lacks_view = true};
        script.pass(2 * max_wait_for_leader);
        CHECK(script.tick().empty());
        script.conditions = {};
        CHECK(script.tick().empty());
        CHECK(script.outcomes().empty());
        CHECK(script.wait_until_due() == max_wait_for_leader);
    }
    SECTION("the wait for a leader times out") {
        CHECK(script.wait_until_due() == max_wait_for_leader);
        CHECK(script.tick().empty());
        CHECK(script.outcomes() == std::vector<std::string>{"h 1 done"});
    }
}

TEST_CASE("Scheduler: checks quorum and majority conditions just before a run") {
    Spec quorum = hook("quorum");
    quorum.only = Spec::Only::Quorum;
    Spec majority = hook("majority");
    majority.only = Spec::Only::Majority;
    SchedulerScript script({quorum, majority});
    script.conditions = {.quorum = true};
    script.add("quorum", 1, Kind::MemberFailed, "n1");
    script.add("majority", 1, Kind::MemberFailed, "n1");
    CHECK(script.tick() == std::vector<std::string>{"quorum: 1"});
    CHECK(script.outcomes() == std::vector<std::string>{"majority 1 done"});
}

TEST_CASE("Scheduler: debounce merges a member's events once it has been quiet") {
    Spec spec = hook("h");
    spec.debounce = 2s;
    SchedulerScript script({spec});
    script.add("h", 1, Kind::MemberFailed, "n1");
    script.pass(1s);
    script.add("h", 2, Kind::MemberJoin, "n1");
    script.add("h", 3, Kind::MemberJoin, "n2");
    CHECK(script.outcomes().empty());
    CHECK(script.tick().empty());
    CHECK(script.wait_until_due() == 2s);
    CHECK(script.tick() == std::vector<std::string>{"h: 1 2"});
}

TEST_CASE("Scheduler: a reload applies a shorter debounce to queued events") {
    Spec spec = hook("h");
    spec.debounce = 1h;
    SchedulerScript script({spec});
    script.add("h", 1, Kind::MemberFailed, "n1");
    script.pass(10s);
    spec.debounce = 30s;
    script.configure({spec});
    CHECK(script.wait_until_due() == 20s);
    CHECK(script.tick() == std::vector<std::string>{"h: 1"});
    script.succeeds("h: 1");
    script.add("h", 2, Kind::MemberFailed, "n2");
    spec.debounce = 0s;
    script.configure({spec});
    CHECK(script.tick() == std::vector<std::string>{"h: 2"});
}

TEST_CASE("Scheduler: debounce after a reload does not replace part of a batch") {
    Spec spec = hook("h");
    spec.batch = 2s;
    SchedulerScript script({spec});
    script.add("h", 10, Kind::MemberFailed, "n0");
    script.add("h", 11, Kind::MemberFailed, "n1");
    (void)script.wait_until_due();
    CHECK(script.tick() == std::vector<std::string>{"h: 10 11"});
    script.fails("h: 10 11");
    (void)script.outcomes();
    spec.batch = 0s;
    spec.debounce = 2s;
    script.configure({spec});
    script.add("h", 12, Kind::MemberJoin, "n1");
    CHECK(script.outcomes().empty());
    (void)script.wait_until_due();
    CHECK(script.tick() == std::vector<std::string>{"h: 10 11 (try 2)"});
    script.succeeds("h: 10 11");
    (void)script.wait_until_due();
    CHECK(script.tick() == std::vector<std::string>{"h: 12"});
}

TEST_CASE("Scheduler: batches into the fewest calls that keep each member's order") {
    Spec spec = hook("h");
    spec.batch = 2s;
    SchedulerScript script({spec});
    script.add("h", 1, Kind::MemberJoin, "n1");
    script.pass(1900ms);
    script.add("h", 2, Kind::MemberJoin, "n2");
    script.add("h", 3, Kind::MemberFailed, "n1");
    script.add("h", 4, Kind::MemberJoin, "n1");
    script.add("h", 5, Kind::MemberFailed, "n2");
    CHECK(script.tick().empty());
    CHECK(script.wait_until_due() == 100ms);
    CHECK(script.tick() == std::vector<std::string>{"h: 1 2"});
    script.fails("h: 1 2");
    CHECK(script.outcomes() == std::vector<std::string>{"h 1 again 1", "h 2 again 1"});
    CHECK(script.tick().empty());
    (void)script.wait_until_due();
    CHECK(script.tick() == std::vector<std::string>{"h: 1 2 (try 2)"});
    script.succeeds("h: 1 2");
    CHECK(script.tick() == std::vector<std::string>{"h: 3 5"});
    script.succeeds("h: 3 5");
    CHECK(script.tick() == std::vector<std::string>{"h: 4"});
}

TEST_CASE("Scheduler: a batch can hold user events and repeated subjects") {
    Spec spec = hook("h");
    spec.batch = 2s;
    spec.concurrency = 8;
    SchedulerScript script({spec});
    script.add("h", 1, Kind::UserEvent, "deploy");
    script.add("h", 2, Kind::UserEvent, "deploy");
    script.add("h", 3, Kind::MemberUpdate, "n1");
    script.add("h", 4, Kind::UserEvent, "other");
    script.add("h", 5, Kind::MemberUpdate, "n1");
    script.add("h", 6, Kind::LeaderLost, "n1");
    CHECK(script.tick() == std::vector<std::string>{"h: 6"});
    CHECK(script.wait_until_due() == 2s);
    CHECK(script.tick() == std::vector<std::string>{"h: 1 2 4", "h: 3 5"});
    script.add("h", 7, Kind::UserEvent, "deploy");
    (void)script.wait_until_due();
    CHECK(script.tick().empty());
    script.succeeds("h: 1 2 4");
    CHECK(script.tick() == std::vector<std::string>{"h: 7"});
    script.succeeds("h: 7");
    script.succeeds("h: 3 5");
    CHECK(script.status("h").waiting == 1);
}

TEST_CASE("Scheduler: a Serf handler gets each member's last event, without repeats") {
    Spec spec = hook("h");
    spec.serf = true;
    SchedulerScript script({spec});
    script.add("h", 1, Kind::MemberJoin, "n1");
    script.add("h", 2, Kind::MemberJoin, "n2");
    CHECK(script.wait_until_due() == 1s);
    CHECK(script.tick() == std::vector<std::string>{"h: 1 2"});
    script.succeeds("h: 1 2");
    (void)script.outcomes();
    // n1 rejoins within the same batch, so its events cancel out.
    script.add("h", 3, Kind::MemberFailed, "n1");
    script.add("h", 4, Kind::MemberJoin, "n1");
    script.add("h", 5, Kind::MemberFailed, "n2");
    script.add("h", 6, Kind::UserEvent, "deploy");
    CHECK(script.tick() == std::vector<std::string>{"h: 6"});
    script.succeeds("h: 6");
    (void)script.outcomes();
    CHECK(script.wait_until_due() == 1s);
    CHECK(script.tick() == std::vector<std::string>{"h: 5"});
    CHECK(script.outcomes() == std::vector<std::string>{"h 3 done", "h 4 done"});
}

TEST_CASE("Scheduler: a Serf handler for one event kind receives every occurrence") {
    Spec spec = hook("h");
    spec.serf = true;
    SchedulerScript script({spec});
    for (const char* call : {"h: 1", "h: 2", "h: 3"}) {
        // The member rejoined in between, but this hook does not subscribe to joins.
        script.add("h", static_cast<std::uint64_t>(call[3] - '0'), Kind::MemberFailed, "n1");
        (void)script.wait_until_due();
        CHECK(script.tick() == std::vector<std::string>{call});
        script.succeeds(call);
    }
    CHECK(script.outcomes() == std::vector<std::string>{"h 1 done", "h 2 done", "h 3 done"});
}

TEST_CASE("Scheduler: a failing Serf handler is neither retried nor stopped") {
    Spec spec = hook("h");
    spec.serf = true;
    SchedulerScript script({spec});
    for (std::uint64_t seq = 1; seq <= 20; ++seq) {
        const std::string call = "h: " + std::to_string(seq);
        script.add("h", seq, Kind::UserEvent, "e" + std::to_string(seq));
        REQUIRE(script.tick() == std::vector<std::string>{call});
        script.fails(call);
        CHECK(script.outcomes() == std::vector<std::string>{"h " + std::to_string(seq) + " done"});
    }
    CHECK(script.status("h").failed == 20);
    CHECK(script.status("h").last_why == "exit status 1");
    // A run that could not start is retried.
    script.add("h", 21, Kind::UserEvent, "e");
    (void)script.tick();
    script.cannot_run("h: 21");
    (void)script.wait_until_due();
    CHECK(script.tick() == std::vector<std::string>{"h: 21"});
}

TEST_CASE("Scheduler: shutdown flushes pending batches") {
    Spec serf = hook("serf");
    serf.serf = true;
    Spec batch = hook("batch");
    batch.batch = 1min;
    SchedulerScript script({serf, batch});
    for (const char* name : {"serf", "batch"})
        script.add(name, 1, Kind::MemberLeave, "n1");
    CHECK(script.tick().empty());
    script.hurry();
    CHECK(script.tick() == std::vector<std::string>{"serf: 1", "batch: 1"});
    script.add("serf", 2, Kind::MemberLeave, "n2");
    CHECK(script.tick().empty());  // waits for the current run
    script.succeeds("serf: 1");
    CHECK(script.tick() == std::vector<std::string>{"serf: 2"});
}

TEST_CASE("Scheduler: a Serf handler's batch closes after at most three seconds") {
    Spec spec = hook("h");
    spec.serf = true;
    SchedulerScript script({spec});
    for (std::uint64_t seq = 1; seq <= 7; ++seq) {
        script.add("h", seq, Kind::MemberUpdate, "n1");
        if (seq < 7)
            script.pass(500ms);
    }
    CHECK(script.tick() == std::vector<std::string>{"h: 1 7"});
}

TEST_CASE("Scheduler: reports lost events to a hook once its queue has room") {
    Spec spec = hook("h");
    spec.queue = 4;
    SchedulerScript script({spec});
    for (std::uint64_t seq = 1; seq <= 4; ++seq)
        script.add("h", seq, Kind::MemberJoin, "n" + std::to_string(seq));
    script.overflowed("h", 3);
    (void)script.tick();
    CHECK(script.resyncs().empty());
    CHECK(script.status("h").unreported == 3);
    for (const char* run : {"h: 1", "h: 2"}) {
        script.succeeds(run);
        (void)script.tick();
    }
    CHECK(script.resyncs() == std::vector<std::string>{"h"});
    (void)script.tick();
    CHECK(script.resyncs().empty());
    script.add("h", 8, Kind::Gap, "h");  // a replayed gap, which reports earlier losses
    CHECK(script.status("h").unreported == 3);
    script.drop("h", 8);
    script.overflowed("h", 0);
    script.add("h", 9, Kind::Gap, "h");
    CHECK(script.status("h").unreported == 0);
    CHECK(script.status("h").lost == 3);
    script.overflowed("h", 1);
    script.succeeds("h: 3");
    (void)script.tick();
    CHECK(script.resyncs() == std::vector<std::string>{"h"});
}

TEST_CASE("Scheduler: a reload reruns nothing") {
    SchedulerScript script({hook("stays"), hook("goes")});
    for (const char* name : {"stays", "goes"}) {
        script.add(name, 1, Kind::MemberJoin, "n1");
        script.add(name, 2, Kind::MemberJoin, "n1");
    }
    CHECK(script.tick() == std::vector<std::string>{"stays: 1", "goes: 1"});
    Spec changed = hook("stays");
    changed.timeout = 5s;
    script.configure({hook("new"), changed});
    CHECK(script.tick().empty());
    script.succeeds("goes: 1");  // this drops its dead letter
    CHECK(script.outcomes() == std::vector<std::string>{"goes 1 done"});
    script.succeeds("stays: 1");
    CHECK(script.outcomes() == std::vector<std::string>{"stays 1 done"});
    CHECK(script.tick() == std::vector<std::string>{"stays: 2"});
}

TEST_CASE("Scheduler: a dropped delivery does not run, and a replayed one does") {
    SchedulerScript script({hook("h")});
    script.add("h", 1, Kind::MemberJoin, "n1");
    script.add("h", 2, Kind::MemberFailed, "n1");
    script.drop("h", 1);
    CHECK(script.tick() == std::vector<std::string>{"h: 2"});
    script.succeeds("h: 2");
    script.add("h", 1, Kind::MemberJoin, "n1");
    script.add("h", 1, Kind::MemberJoin, "n1");
    CHECK(script.tick() == std::vector<std::string>{"h: 1"});
    script.succeeds("h: 1");
    CHECK(script.tick().empty());
}

TEST_CASE("Scheduler: dropping a delivery that awaits a leader clears its deadline") {
    Spec spec = hook("h");
    spec.only = Spec::Only::Leader;
    SchedulerScript script({spec});
    script.conditions = {};
    script.add("h", 1, Kind::MemberFailed, "n1");
    CHECK(script.tick().empty());
    CHECK(script.is_due());
    script.drop("h", 1);
    CHECK_FALSE(script.is_due());
}

TEST_CASE("Scheduler: a delivery dropped while running is not retried") {
    Spec spec = hook("h");
    spec.batch = 1s;
    SchedulerScript script({spec});
    script.add("h", 1, Kind::MemberFailed, "n1");
    script.add("h", 2, Kind::MemberFailed, "n2");
    script.pass(1s);
    CHECK(script.tick() == std::vector<std::string>{"h: 1 2"});
    script.drop("h", 1);
    script.fails("h: 1 2");
    CHECK(script.outcomes() == std::vector<std::string>{"h 2 again 1"});
    script.pass(2s);
    CHECK(script.tick() == std::vector<std::string>{"h: 2 (try 2)"});
    script.drop("h", 2);
    script.fails("h: 2");
    CHECK(script.outcomes().empty());
    CHECK(script.status("h").waiting == 0);
    CHECK(script.status("h").running == 0);
    script.pass(600s);
    CHECK(script.tick().empty());
    script.add("h", 3, Kind::MemberFailed, "n2");
    script.pass(1s);
    CHECK(script.tick() == std::vector<std::string>{"h: 3"});
}

TEST_CASE("Scheduler: random operations keep order and limits, and lose nothing") {
    const auto seed = GENERATE(range(1, 13));
    CAPTURE(seed);
    Random chance(static_cast<std::uint64_t>(seed));
    std::vector<Spec> specs(3);
    for (std::size_t i = 0; i < specs.size(); ++i) {
        specs[i] = hook("h" + std::to_string(i));
        specs[i].concurrency = 1 + static_cast<unsigned>(chance.below(4));
        if (chance.chance(0.3))
            specs[i].batch = 2s;
        specs[i].retries = static_cast<unsigned>(chance.below(4));
    }
    SchedulerScript script(specs);
    std::uint64_t seq = 0;
    for (int step = 0; step < 300; ++step) {
        if (chance.chance(0.4)) {
            ++seq;
            const Kind kind = chance.chance(0.5) ? Kind::MemberFailed : Kind::MemberJoin;
            const std::string member = "n" + std::to_string(chance.below(5));
            for (const Spec& spec : specs)
                script.add(spec.name, seq, kind, member);
        }
        (void)script.tick();
        script.check_invariants();
        if (const std::string run = script.any_running(chance); !run.empty()) {
            if (chance.chance(0.3))
                script.fails(run);
            else
                script.succeeds(run);
        }
        if (chance.chance(0.3))
            script.pass(chance.below(Duration(20s)));
    }
    // Once all runs succeed, the queues drain.
    for (int step = 0; script.has_pending_work(); ++step) {
        REQUIRE(step < 20000);
        (void)script.tick();
        script.check_invariants();
        if (const std::string run = script.any_running(chance); !run.empty())
            script.succeeds(run);
        else
            (void)script.wait_until_due();
    }
    script.check_ends();
}

}  // namespace
}  // namespace muster::hooks
