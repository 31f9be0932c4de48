// When a drain ends by itself.
#include "agent/node/drain_timer.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace std::chrono_literals;

TEST_CASE("a drain of an earlier life ends by the calendar, one of this life after its time") {
    constexpr TimePoint begin{1000s};
    DrainTimer draining(begin + 30min);
    draining.set_wall(1000h);
    CHECK(draining.until() == begin + 30min);
    // After the boot the wall clock is found to be 20 minutes behind.
    draining.set_wall(1000h + 20min);
    CHECK(draining.next_deadline() == begin + 10min);
    CHECK_FALSE(draining.tick(begin + 10min - 1ns));
    CHECK(draining.tick(begin + 10min));
    CHECK_FALSE(draining.active());

    CHECK(draining.set(begin + 1h));
    draining.set_wall(1000h);
    CHECK(draining.until() == begin + 1h);
}

TEST_CASE("a clock that is ahead at a boot ends no drain, if it is corrected soon") {
    constexpr TimePoint boot;
    constexpr TimePoint begin = boot + 20s;
    DrainTimer draining(begin - 16h);  // as a clock has it that is a day ahead
    draining.set_wall(1000h + 24h);
    CHECK_FALSE(draining.tick(begin));
    CHECK(draining.next_deadline() == boot + 2min);
    SECTION("corrected") {
        draining.set_wall(1000h);
        CHECK_FALSE(draining.tick(boot + 2min));
        CHECK(draining.next_deadline() == begin + 8h);
    }
    SECTION("it was right") {
        CHECK(draining.tick(boot + 2min));
        CHECK_FALSE(draining.active());
    }
}

TEST_CASE("a drain without an end has none when the clock is set") {
    DrainTimer draining(never);
    draining.set_wall(0s);
    draining.set_wall(1h);
    CHECK(draining.until() == never);
}
