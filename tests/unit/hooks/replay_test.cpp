// Tests the order of replayed and new deliveries, and circuit breaker trials.
#include <catch2/catch.hpp>

#include "agent/features/hooks/batch.h"
#include "agent/features/hooks/scheduler.h"
#include "tests/unit/hooks/scheduler_script.h"

namespace muster::hooks {
namespace {

using history::Kind;
using Runs = std::vector<std::string>;
using namespace std::chrono_literals;

history::Delivery again(const SchedulerScript& script, std::uint64_t seq, Kind kind,
                        const std::string& subject) {
    history::Delivery delivery = script.delivery("h", seq, kind, subject);
    delivery.is_replay = true;
    return delivery;
}

TEST_CASE("Scheduler: a replay precedes the member's newer events unless they are running") {
    SchedulerScript script({hook("h")});
    script.add("h", 20, Kind::MemberJoin, "n1");
    SECTION("the newer event is queued") {
        script.add(again(script, 10, Kind::MemberFailed, "n1"));
        CHECK(script.tick() == Runs{"h: 10"});
        script.succeeds("h: 10");
        CHECK(script.tick() == Runs{"h: 20"});
    }
    SECTION("the newer event is running") {
        CHECK(script.tick() == Runs{"h: 20"});
        script.add("h", 30, Kind::MemberFailed, "n1");
        script.add(again(script, 15, Kind::MemberUpdate, "n1"));
        script.add(again(script, 10, Kind::MemberFailed, "n1"));
        for (const auto& [done, next] : {std::pair("h: 20", "h: 10"), std::pair("h: 10", "h: 15"),
                                         std::pair("h: 15", "h: 30")}) {
            script.succeeds(done);
            CHECK(script.tick() == Runs{next});
        }
    }
}

TEST_CASE("Scheduler: with debounce, a replay does not supersede a newer event") {
    Spec spec = hook("h");
    spec.debounce = 10s;
    SchedulerScript script({spec});
    script.add("h", 20, Kind::MemberJoin, "n1");
    script.add(again(script, 10, Kind::MemberFailed, "n1"));
    CHECK(script.outcomes() == Runs{"h 10 done"});
    script.pass(11s);
    CHECK(script.tick() == Runs{"h: 20"});
}

TEST_CASE("Scheduler: a replay runs even if this agent is not the leader") {
    Spec spec = hook("h");
    spec.only = Spec::Only::Leader;
    SchedulerScript script({spec});
    script.conditions.is_leader = false;
    script.add(again(script, 10, Kind::MemberFailed, "n1"));
    script.add("h", 20, Kind::MemberFailed, "n2");
    CHECK(script.tick() == Runs{"h: 10"});
    script.succeeds("h: 10");
    CHECK(script.tick().empty());
    CHECK(script.outcomes() == Runs{"h 10 done", "h 20 done"});
    CHECK_FALSE(may_run(Spec::Only::Leader, script.conditions));
    CHECK(may_run(Spec::Only::Majority, script.conditions));
}

TEST_CASE("Scheduler: a majority-only hook waits while the agent is isolated") {
    Spec spec = hook("h");
    spec.only = Spec::Only::Majority;
    SchedulerScript script({spec});
    script.conditions.isolated = true;
    script.add("h", 1, Kind::MemberFailed, "n1");
    CHECK(script.tick().empty());
    SECTION("the majority is reachable") {
        script.conditions.isolated = false;
        CHECK(script.tick() == Runs{"h: 1"});
    }
    SECTION("the majority is unreachable") {
        script.conditions.majority = false;
        CHECK(script.tick().empty());
        CHECK(script.outcomes() == Runs{"h 1 done"});
    }
    SECTION("the agent stays isolated") {
        (void)script.wait_until_due();
        CHECK(script.tick().empty());
        CHECK(script.outcomes() == Runs{"h 1 done"});
    }
}

TEST_CASE("Scheduler: a reconfigured hook is retried without waiting for its backoff") {
    Spec spec = hook("h");
    SchedulerScript script({spec});
    script.add("h", 1, Kind::MemberFailed, "n1");
    REQUIRE(script.tick() == Runs{"h: 1"});
    script.fails("h: 1");
    CHECK(script.tick().empty());
    spec.arguments = {"/bin/mended"};
    script.configure({spec});
    CHECK(script.tick() == Runs{"h: 1 (try 2)"});
}

TEST_CASE("Scheduler: a slow run neither blocks nor counts as a circuit breaker trial") {
    Spec spec = hook("h");
    spec.concurrency = 2;
    SchedulerScript script({spec});
    script.add("h", 1, Kind::MemberFailed, "long");
    REQUIRE(script.tick() == Runs{"h: 1"});
    for (std::uint64_t seq = 2; seq <= 8; ++seq)
        script.add("h", seq, Kind::MemberFailed, "n" + std::to_string(seq));
    for (std::uint64_t seq = 2; seq <= 6; ++seq) {
        const std::string run = "h: " + std::to_string(seq);
        REQUIRE(script.tick() == Runs{run});
        script.fails(run);
    }
    REQUIRE(script.status("h").breaker == CircuitBreaker::State::Open);
    CHECK(script.tick().empty());
    script.wait_until_breaker("h");
    const Runs trial = script.tick();
    REQUIRE(trial.size() == 1);
    CHECK(script.tick().empty());
    SECTION("the slow run fails") {
        script.fails("h: 1");
        CHECK(script.status("h").breaker == CircuitBreaker::State::HalfOpen);
        script.succeeds(trial[0]);
        CHECK(script.status("h").breaker == CircuitBreaker::State::Closed);
    }
    SECTION("the slow run succeeds, and the breaker opens again") {
        script.succeeds("h: 1");
        CHECK(script.status("h").breaker == CircuitBreaker::State::Closed);
        script.fails(trial[0]);
        for (std::uint64_t seq = 11; script.status("h").breaker == CircuitBreaker::State::Closed;
             ++seq) {
            REQUIRE(seq < 30);
            script.add("h", seq, Kind::MemberFailed, "n" + std::to_string(seq));
            for (const std::string& run : script.tick())
                script.fails(run);
        }
        script.wait_until_breaker("h");
        CHECK(script.tick().size() == 1);
    }
}

TEST_CASE("Scheduler: after a restart, a batch does not overtake a retry") {
    Spec spec = hook("h");
    spec.batch = 1s;
    SchedulerScript script({spec});
    for (const auto& [seq, kind, member, attempts] :
         {std::tuple(1U, Kind::MemberFailed, "m1", 1U), std::tuple(2U, Kind::MemberJoin, "m1", 0U),
          std::tuple(3U, Kind::MemberFailed, "m2", 1U),
          std::tuple(4U, Kind::MemberJoin, "m2", 0U)}) {
        history::Delivery delivery = script.delivery("h", seq, kind, member);
        delivery.attempts = attempts;
        if (attempts > 0)
            delivery.next_ns = script.wall_ns() + Duration(60s).count();
        script.add(delivery);
    }
    script.pass(2s);
    CHECK(script.tick().empty());
    script.pass(1min);
    CHECK(script.tick() == Runs{"h: 1 (try 2)"});
    script.succeeds("h: 1");
    CHECK(script.tick() == Runs{"h: 3 (try 2)"});
    script.succeeds("h: 3");
    CHECK(script.tick() == Runs{"h: 2 4"});
}

TEST_CASE("batch_in_order: a join does not overtake a leave at its address") {
    const bool takes_address = GENERATE(false, true);
    const std::vector<BatchedCall> calls = batch_in_order(
        {{1, Kind::MemberJoin, "a", 0, "10.0.0.1:7946 "},
         {2, Kind::MemberLeave, "b", 0, "10.0.0.2:7946 "},
         {3, Kind::MemberJoin, "c", 0, takes_address ? "10.0.0.2:7946 " : "10.0.0.3:7946 "}});
    CHECK(calls.size() == (takes_address ? 3 : 2));
    CHECK(calls.back().items.back().name == (takes_address ? "c" : "b"));
}

TEST_CASE("batch_in_order: splits a backlog into calls that fit the dead letter limit") {
    std::vector<BatchItem> gathered;
    for (std::uint64_t seq = 1; seq <= 600; ++seq)
        gathered.push_back({seq, Kind::UserEvent, "deploy"});
    const std::vector<BatchedCall> calls = batch_in_order(gathered);
    REQUIRE(calls.size() == 3);
    CHECK(calls[0].items.size() == max_batch_size);
    CHECK(calls[2].items.back().seq == 600);
    // Without retries, this many deliveries can fail before the breaker opens.
    STATIC_REQUIRE(CircuitBreaker::failures_to_open * max_batch_size <= history::max_dead_letters);
}

}  // namespace
}  // namespace muster::hooks
