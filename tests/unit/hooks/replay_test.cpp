// What a person has run again among what is new, and how a hook that was stopped is tried.
#include <catch2/catch.hpp>

#include "agent/hooks/batch.h"
#include "agent/hooks/scheduler.h"
#include "tests/unit/hooks/scheduler_script.h"

namespace muster::hooks {
namespace {

using history::Kind;
using Runs = std::vector<std::string>;
using namespace std::chrono_literals;

history::Delivery again(const DeskScript& script, std::uint64_t seq, Kind kind,
                        const std::string& subject) {
    history::Delivery delivery = script.delivery("h", seq, kind, subject);
    delivery.is_replay = true;
    return delivery;
}

TEST_CASE("what is run again comes before what is newer of its member, but for what runs") {
    DeskScript script({hook("h")});
    script.add("h", 20, Kind::MemberJoin, "n1");
    SECTION("that waits") {
        script.add(again(script, 10, Kind::MemberFailed, "n1"));
        CHECK(script.turn() == Runs{"h: 10"});
        script.succeeds("h: 10");
        CHECK(script.turn() == Runs{"h: 20"});
    }
    SECTION("that runs") {
        CHECK(script.turn() == Runs{"h: 20"});
        script.add("h", 30, Kind::MemberFailed, "n1");
        script.add(again(script, 15, Kind::MemberUpdate, "n1"));
        script.add(again(script, 10, Kind::MemberFailed, "n1"));
        for (const auto& [done, next] : {std::pair("h: 20", "h: 10"), std::pair("h: 10", "h: 15"),
                                         std::pair("h: 15", "h: 30")}) {
            script.succeeds(done);
            CHECK(script.turn() == Runs{next});
        }
    }
}

TEST_CASE("a member that is told when it is quiet is not told of before in the end") {
    Spec spec = hook("h");
    spec.debounce = 10s;
    DeskScript script({spec});
    script.add("h", 20, Kind::MemberJoin, "n1");
    script.add(again(script, 10, Kind::MemberFailed, "n1"));
    CHECK(script.outcomes() == Runs{"h 10 done"});
    script.pass(11s);
    CHECK(script.turn() == Runs{"h: 20"});
}

TEST_CASE("what a person wants run again is run here, whoever leads") {
    Spec spec = hook("h");
    spec.only = Spec::Only::Leader;
    DeskScript script({spec});
    script.conditions.is_leader = false;
    script.add(again(script, 10, Kind::MemberFailed, "n1"));
    script.add("h", 20, Kind::MemberFailed, "n2");
    CHECK(script.turn() == Runs{"h: 10"});
    script.succeeds("h: 10");
    CHECK(script.turn().empty());
    CHECK(script.outcomes() == Runs{"h 10 done", "h 20 done"});
    CHECK_FALSE(may_run(Spec::Only::Leader, script.conditions));
    CHECK(may_run(Spec::Only::Majority, script.conditions));
}

TEST_CASE("who hears nobody waits until it is clear whether the majority is there") {
    Spec spec = hook("h");
    spec.only = Spec::Only::Majority;
    DeskScript script({spec});
    script.conditions.isolated = true;
    script.add("h", 1, Kind::MemberFailed, "n1");
    CHECK(script.turn().empty());
    SECTION("it is") {
        script.conditions.isolated = false;
        CHECK(script.turn() == Runs{"h: 1"});
    }
    SECTION("it is not") {
        script.conditions.majority = false;
        CHECK(script.turn().empty());
        CHECK(script.outcomes() == Runs{"h 1 done"});
    }
    SECTION("nobody ever answers") {
        (void)script.wait_until_due();
        CHECK(script.turn().empty());
        CHECK(script.outcomes() == Runs{"h 1 done"});
    }
}

TEST_CASE("a hook that was mended does not wait for its next try") {
    Spec spec = hook("h");
    DeskScript script({spec});
    script.add("h", 1, Kind::MemberFailed, "n1");
    REQUIRE(script.turn() == Runs{"h: 1"});
    script.fails("h: 1");
    CHECK(script.turn().empty());
    spec.arguments = {"/bin/mended"};
    script.configure({spec});
    CHECK(script.turn() == Runs{"h: 1 (try 2)"});
}

TEST_CASE(
    "a call that takes long keeps no stopped hook from its trials, and says nothing of them") {
    Spec spec = hook("h");
    spec.concurrency = 2;
    DeskScript script({spec});
    script.add("h", 1, Kind::MemberFailed, "long");
    REQUIRE(script.turn() == Runs{"h: 1"});
    for (std::uint64_t seq = 2; seq <= 8; ++seq)
        script.add("h", seq, Kind::MemberFailed, "n" + std::to_string(seq));
    for (std::uint64_t seq = 2; seq <= 6; ++seq) {
        const std::string run = "h: " + std::to_string(seq);
        REQUIRE(script.turn() == Runs{run});
        script.fails(run);
    }
    REQUIRE(script.status("h").breaker == CircuitBreaker::State::Open);
    CHECK(script.turn().empty());
    script.wait_until_breaker("h");
    const Runs trial = script.turn();
    REQUIRE(trial.size() == 1);
    CHECK(script.turn().empty());
    SECTION("when it fails") {
        script.fails("h: 1");
        CHECK(script.status("h").breaker == CircuitBreaker::State::HalfOpen);
        script.succeeds(trial[0]);
        CHECK(script.status("h").breaker == CircuitBreaker::State::Closed);
    }
    SECTION("when it succeeds, and the hook is stopped once more") {
        script.succeeds("h: 1");
        CHECK(script.status("h").breaker == CircuitBreaker::State::Closed);
        script.fails(trial[0]);
        for (std::uint64_t seq = 11; script.status("h").breaker == CircuitBreaker::State::Closed;
             ++seq) {
            REQUIRE(seq < 30);
            script.add("h", seq, Kind::MemberFailed, "n" + std::to_string(seq));
            for (const std::string& run : script.turn())
                script.fails(run);
        }
        script.wait_until_breaker("h");
        CHECK(script.turn().size() == 1);
    }
}

TEST_CASE("after a restart a batch does not overtake what is tried again") {
    Spec spec = hook("h");
    spec.batch = 1s;
    DeskScript script({spec});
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
    CHECK(script.turn().empty());
    script.pass(1min);
    CHECK(script.turn() == Runs{"h: 1 (try 2)"});
    script.succeeds("h: 1");
    CHECK(script.turn() == Runs{"h: 3 (try 2)"});
    script.succeeds("h: 3");
    CHECK(script.turn() == Runs{"h: 2 4"});
}

TEST_CASE("a backlog is given in calls that the dead letters have room for") {
    std::vector<BatchItem> gathered;
    for (std::uint64_t seq = 1; seq <= 600; ++seq)
        gathered.push_back({seq, Kind::UserEvent, "deploy"});
    const std::vector<BatchedCall> calls = batch_in_order(gathered);
    REQUIRE(calls.size() == 3);
    CHECK(calls[0].items.size() == max_batch_size);
    CHECK(calls[2].items.back().seq == 600);
    // So many fail before the hook is stopped, if each has one try.
    STATIC_REQUIRE(CircuitBreaker::failures_to_open * max_batch_size <= history::max_dead_letters);
}

}  // namespace
}  // namespace muster::hooks
