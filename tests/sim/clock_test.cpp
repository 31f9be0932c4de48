// A host's clock is monotonic, and converts exactly to and from true time at every rate.
#include "agent/sim/clock.h"

#include <catch2/catch.hpp>

#include "swim/base/random.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

constexpr TimePoint boot{};

TEST_CASE("Clock: without drift it shows true time plus an offset") {
    const Clock clock(5h);
    CHECK(clock.local(boot + 7s) == boot + 5h + 7s);
    CHECK(clock.world(boot + 5h + 7s) == boot + 7s);
    CHECK(clock.world(never) == never);
}

TEST_CASE("Clock: positive and negative drift accumulate to the nanosecond") {
    const auto [drift, shown] = GENERATE(table<DriftPpb, Duration>({
        {0, 1000s},
        {50'000, 1000s + 50ms},
        {-50'000, 1000s - 50ms},
        {drift_max, 1100s},
        {-drift_max, 900s},
        {1, 1000s + 1us},
    }));
    Clock clock(0s);
    clock.set_drift(boot, drift);
    CHECK(clock.local(boot + 1000s) == boot + shown);
}

TEST_CASE("Clock: a local deadline converts to the earliest true time that reaches it") {
    Random random(3);
    for (int i = 0; i < 2000; ++i) {
        Clock clock(random.below(Duration(1000h)));
        clock.set_drift(boot, static_cast<DriftPpb>(random.below(2 * drift_max)) - drift_max);
        const TimePoint now = boot + random.below(Duration(100h));
        const TimePoint deadline = clock.local(now) + random.below(Duration(10s));
        const TimePoint wake = clock.world(deadline);
        INFO("drift " << clock.drift());
        CHECK(clock.local(wake) >= deadline);
        CHECK(clock.local(wake - 1ns) < deadline);
    }
}

TEST_CASE("Clock: rate changes and jumps keep past readings and never go backwards") {
    Random random(4);
    Clock clock(1h);
    TimePoint now = boot;
    TimePoint last = clock.local(now);
    for (int i = 0; i < 1000; ++i) {
        now += random.below(Duration(10s));
        CHECK(clock.local(now) >= last);
        last = clock.local(now);
        clock.set_drift(now, static_cast<DriftPpb>(random.below(2 * drift_max)) - drift_max);
        CHECK(clock.local(now) == last);
        if (random.chance(0.3)) {
            const Duration by = random.below(Duration(1h));
            clock.leap(now, by);
            CHECK(clock.local(now) == last + by);
            last += by;
            // A past or skipped reading converts to the current time.
            CHECK(clock.world(last - 1ns) == now);
        }
    }
}

}  // namespace
}  // namespace muster::sim
