#include "swim/refutation_rate.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::swim;
using namespace std::chrono_literals;

namespace {

// Returns how long a member with this many refutations per minute takes to be marked degraded, or
// Duration::max() if that takes more than ten minutes.
Duration time_until_degraded(unsigned per_minute, Duration interval) {
    RefutationRate rate;
    for (Duration time = 0s; time < 600 * interval; time += 60 * interval / per_minute) {
        const TimePoint now{1000s + time};
        rate.note(now, interval, 1);
        if (rate.is_degraded(now, interval))
            return time;
    }
    return Duration::max();
}

}  // namespace

TEST_CASE("RefutationRate: 15 refutations a minute mean degraded, but 6 do not") {
    const Duration interval = GENERATE(250ms, 1s, 5s);
    CHECK(time_until_degraded(6, interval) == Duration::max());
    CHECK(time_until_degraded(15, interval) < 90 * interval);
    CHECK(time_until_degraded(25, interval) < 40 * interval);
}

TEST_CASE("RefutationRate: a single burst does not mean degraded") {
    RefutationRate rate;
    const TimePoint now{1000s};
    for (int i = 0; i < 100; ++i)
        rate.note(now + i * 10ms, 1s, 1);
    CHECK_FALSE(rate.is_degraded(now + 1s, 1s));
}

TEST_CASE("RefutationRate: counts missed refutations but not an implausible jump") {
    const auto [rise, degraded] =
        GENERATE(table<std::uint32_t, bool>({{1, false}, {7, false}, {9, true}, {10, false}}));
    CAPTURE(rise);
    RefutationRate rate;
    const TimePoint now{1000s};
    rate.note(now, 1s, 1);
    rate.note(now + 9s, 1s, rise);
    CHECK(rate.is_degraded(now + 9s, 1s) == degraded);
}

TEST_CASE("RefutationRate: recovers quickly after any number of refutations") {
    RefutationRate rate;
    rate.note(TimePoint(1000s), 1s, 1);
    const TimePoint now{1100s};
    rate.note(now, 1s, 100);
    CHECK(rate.is_degraded(now, 1s));
    CHECK_FALSE(rate.is_degraded(now + 24s, 1s));
}

TEST_CASE("RefutationRate: discounts old refutations that are learned late") {
    const auto [gap, rise, degraded] = GENERATE(table<Duration, std::uint32_t, bool>(
        {{2h, 10, false}, {10min, 10, false}, {10min, 75, false}, {10min, 150, true}}));
    CAPTURE(rise);
    RefutationRate rate;
    const TimePoint now{10h};
    rate.note(now, 1s, 1);
    rate.note(now + gap, 1s, rise);
    CHECK(rate.is_degraded(now + gap, 1s) == degraded);
}
