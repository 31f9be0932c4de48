// A reload retries the runs that wait.
#include "tests/unit/hooks/scheduler_script.h"

namespace muster::hooks {
namespace {

using history::Kind;
using namespace std::chrono_literals;

TEST_CASE("Scheduler: a reload retries at once, and changes neither the count nor the schedule") {
    Spec spec = hook("h");
    spec.retries = 3;
    SchedulerScript script({spec});
    script.add("h", 1, Kind::UserEvent, "deploy");
    script.fails(script.tick().at(0));
    for (int retry = 0; retry < 2; ++retry) {
        script.wait_until_due();
        script.fails(script.tick().at(0));
    }
    (void)script.outcomes();
    const std::string schedule = script.status("h").waiting_reason;
    const bool is_changed = GENERATE(false, true);
    for (int reload = 0; reload < (is_changed ? 10 : 4); ++reload) {
        CHECK(script.tick().empty());
        spec.timeout += is_changed ? 1s : 0s;
        script.configure({spec});
        REQUIRE(script.tick() == std::vector<std::string>{"h: 1 (try 4)"});
        script.fails("h: 1");
    }
    CHECK(script.outcomes().empty());
    CHECK(script.status("h").waiting_reason == schedule);
    SECTION("the last retry is still there") {
        CHECK(script.wait_until_due() >= 12s);
        script.fails(script.tick().at(0));
        CHECK(script.outcomes() == std::vector<std::string>{"h 1 dead 4"});
    }
    SECTION("a repaired hook finishes") {
        script.configure({spec});
        script.succeeds(script.tick().at(0));
        CHECK(script.outcomes() == std::vector<std::string>{"h 1 done"});
    }
}

TEST_CASE("Scheduler: reloads do not pause a hook, and give a paused one its trial") {
    SchedulerScript script({hook("h")});
    const auto fail_all = [&] {
        for (auto started = script.tick(); !started.empty(); started = script.tick())
            script.fails(started.front());
    };
    for (std::uint64_t seq = 1; seq <= 3; ++seq)
        script.add("h", seq, Kind::MemberJoin, "n" + std::to_string(seq));
    fail_all();
    script.configure({hook("h")});
    fail_all();
    CHECK(script.status("h").failed == 6);
    CHECK(script.status("h").breaker == CircuitBreaker::State::Closed);
    script.pass(2s);
    fail_all();
    REQUIRE(script.status("h").breaker == CircuitBreaker::State::Open);
    script.configure({hook("h")});
    for (int run = 0; run < 3; ++run)
        script.succeeds(script.tick().at(0));
    CHECK(script.status("h").waiting == 0);
}

TEST_CASE(
    "Scheduler: a hook whose failures cause reloads is retried five times for each regular run") {
    const bool is_paused = GENERATE(false, true);
    const std::vector specs{hook("h")};
    SchedulerScript script(specs);
    for (std::uint64_t seq = 1; seq <= (is_paused ? 5U : 1U); ++seq)
        script.add("h", seq, Kind::MemberJoin, "n" + std::to_string(seq));
    for (auto started = script.tick(); !started.empty(); started = script.tick())
        script.fails(started.front());
    REQUIRE((script.status("h").breaker == CircuitBreaker::State::Open) == is_paused);
    for (int round = 0; round < 3; ++round) {
        std::size_t runs = 0;
        for (int reload = 0; reload < 20; ++reload) {
            script.configure(specs);
            for (const std::string& run : script.tick()) {
                script.fails(run);
                ++runs;
            }
        }
        CHECK(runs == 5);
        script.pass(CircuitBreaker::max_pause);
        script.fails(script.tick().at(0));
    }
}

TEST_CASE("Scheduler: a reload during a regular run retries the other runs") {
    const std::vector specs{hook("a"), hook("b")};
    SchedulerScript script(specs);
    script.add("a", 1, Kind::UserEvent, "deploy");
    script.fails(script.tick().at(0));
    script.add("b", 2, Kind::UserEvent, "deploy");
    REQUIRE(script.tick().size() == 1);
    script.configure(specs);
    CHECK(script.tick() == std::vector<std::string>{"a: 1 (try 2)"});
}

TEST_CASE("Scheduler: a reload does not cut a debounce short") {
    Spec spec = hook("h");
    spec.debounce = 30s;
    SchedulerScript script({spec});
    script.add("h", 1, Kind::MemberFailed, "n1");
    script.configure({spec});
    CHECK(script.tick().empty());
    CHECK(script.wait_until_due() == 30s);
}

}  // namespace
}  // namespace muster::hooks
