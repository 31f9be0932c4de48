#include "swim/refutation_rate.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::swim;
using namespace std::chrono_literals;

namespace {

// When a member that refutes so often in a minute is first called half broken; never, if that is
// not within ten minutes.
Duration called_after(unsigned a_minute, Duration interval) {
    RefutationRate relapses;
    for (Duration time = 0s; time < 600 * interval; time += 60 * interval / a_minute) {
        const TimePoint now{1000s + time};
        relapses.note(now, interval, 1);
        if (relapses.is_degraded(now, interval)) {
            return time;
        }
    }
    return Duration::max();
}

}  // namespace

TEST_CASE("who refutes fifteen times a minute is half broken, who refutes six times is not") {
    const Duration interval = GENERATE(250ms, 1s, 5s);
    CHECK(called_after(6, interval) == Duration::max());
    CHECK(called_after(15, interval) < 90 * interval);
    CHECK(called_after(25, interval) < 40 * interval);
}

TEST_CASE("a burst of accusations is no illness") {
    RefutationRate relapses;
    const TimePoint now{1000s};
    for (int i = 0; i < 100; ++i) {
        relapses.note(now + i * 10ms, 1s, 1);
    }
    CHECK_FALSE(relapses.is_degraded(now + 1s, 1s));
}

TEST_CASE("what was missed meanwhile counts, a leap does not") {
    const auto [rise, ill] =
        GENERATE(table<std::uint32_t, bool>({{1, false}, {7, false}, {9, true}, {10, false}}));
    CAPTURE(rise);
    RefutationRate relapses;
    const TimePoint now{1000s};
    relapses.note(now, 1s, 1);
    relapses.note(now + 9s, 1s, rise);
    CHECK(relapses.is_degraded(now + 9s, 1s) == ill);
}

TEST_CASE("it is soon forgotten, however many refutations there were") {
    RefutationRate relapses;
    relapses.note(TimePoint(1000s), 1s, 1);
    const TimePoint now{1100s};
    relapses.note(now, 1s, 100);
    CHECK(relapses.is_degraded(now, 1s));
    CHECK_FALSE(relapses.is_degraded(now + 24s, 1s));
}

TEST_CASE("what was refuted long ago is forgotten, though it is heard of only now") {
    const auto [gap, rise, ill] = GENERATE(table<Duration, std::uint32_t, bool>(
        {{2h, 10, false}, {10min, 10, false}, {10min, 75, false}, {10min, 150, true}}));
    CAPTURE(rise);
    RefutationRate relapses;
    const TimePoint now{10h};
    relapses.note(now, 1s, 1);
    relapses.note(now + gap, 1s, rise);
    CHECK(relapses.is_degraded(now + gap, 1s) == ill);
}
