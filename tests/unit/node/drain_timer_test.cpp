// Tests when a drain expires.
#include "agent/core/node/drain_timer.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace std::chrono_literals;

TEST_CASE("DrainTimer: a restored drain follows the wall clock, but a new one does not") {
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

TEST_CASE("DrainTimer: a wall clock that is briefly ahead at boot does not end a drain") {
    constexpr TimePoint boot;
    constexpr TimePoint begin = boot + 20s;
    DrainTimer draining(begin - 16h);  // computed with a clock that is a day ahead
    draining.set_wall(1000h + 24h);
    CHECK_FALSE(draining.tick(begin));
    CHECK(draining.next_deadline() == boot + 2min);
    SECTION("the clock is corrected") {
        draining.set_wall(1000h);
        CHECK_FALSE(draining.tick(boot + 2min));
        CHECK(draining.next_deadline() == begin + 8h);
    }
    SECTION("the clock was correct") {
        CHECK(draining.tick(boot + 2min));
        CHECK_FALSE(draining.active());
    }
}

TEST_CASE("DrainTimer: setting the clock does not affect an indefinite drain") {
    DrainTimer draining(never);
    draining.set_wall(0s);
    draining.set_wall(1h);
    CHECK(draining.until() == never);
}
