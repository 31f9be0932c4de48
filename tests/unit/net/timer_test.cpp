#include "agent/platform/net/timer.h"

#include <catch2/catch.hpp>

#include "tests/unit/net/loop.h"

using namespace muster;
using namespace std::chrono_literals;

TEST_CASE("Timer: fires once each time it is armed") {
    test::Loop loop;
    int fired = 0;
    net::Timer timer(loop.io, loop.clock, [&] { ++fired; });
    timer.arm(loop.clock.now() + 1ms);
    REQUIRE(loop.run_until([&] { return fired == 1; }));
    timer.arm(loop.clock.now() + 1ms);
    REQUIRE(loop.run_until([&] { return fired == 2; }));
}

TEST_CASE("Timer: a past deadline fires immediately and can be armed again") {
    test::Loop loop;
    int fired = 0;
    net::Timer timer(loop.io, loop.clock, [&] { ++fired; });
    const TimePoint past = loop.clock.now() - 1s;
    timer.arm(past);
    REQUIRE(loop.run_until([&] { return fired == 1; }));
    timer.arm(past);
    REQUIRE(loop.run_until([&] { return fired == 2; }));
}

TEST_CASE("Timer: a new deadline replaces the old one, and 'never' disarms it") {
    test::Loop loop;
    bool fired = false;
    bool other = false;
    net::Timer timer(loop.io, loop.clock, [&] { fired = true; });
    net::Timer watch(loop.io, loop.clock, [&] { other = true; });
    timer.arm(loop.clock.now() + 1ms);
    timer.arm(GENERATE(TimePoint(never), TimePoint(Duration(1) * 1'000'000'000'000'000)));
    watch.arm(loop.clock.now() + 20ms);
    REQUIRE(loop.run_until([&] { return other; }));
    CHECK_FALSE(fired);
}
