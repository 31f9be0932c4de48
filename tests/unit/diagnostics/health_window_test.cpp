#include "agent/diagnostics/health_window.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace std::chrono_literals;

namespace {

TimePoint at(Duration time) {
    return TimePoint(time);
}

// Of a host whose wall clock is `ahead` of its node's clock.
void look(diagnostics::HealthWindow& checkup, Duration now, Duration ahead,
          const diagnostics::HealthCounters& counters = {}) {
    checkup.sample(at(now), (now + ahead).count(), counters);
}

NameConflict claim(Bytes name) {
    NameConflict conflict;
    conflict.name = std::move(name);
    return conflict;
}

}  // namespace

TEST_CASE("it is looked again after ten seconds") {
    diagnostics::HealthWindow checkup;
    CHECK(checkup.due(at(1s)));
    look(checkup, 1s, 0s);
    CHECK_FALSE(checkup.due(at(10s)));
    CHECK(checkup.due(at(11s)));
}

TEST_CASE("lately is since the start, and later the last five to ten minutes") {
    diagnostics::HealthWindow checkup;
    diagnostics::HealthCounters counters;
    for (Duration now = 1s; now <= 16min; now += 10s) {
        counters.refutations = static_cast<std::uint64_t>(now / 1s);
        look(checkup, now, 0s, counters);
        const auto lately = std::chrono::seconds(checkup.recent(counters).refutations);
        CAPTURE(now.count());
        CHECK(lately <= std::min<Duration>(now, 10min + 20s));
        CHECK(lately >= std::min<Duration>(now, 5min));
    }
    CHECK(checkup.recent({.probes = 7}).probes == 7);
}

TEST_CASE("a step of the wall clock is seen, slewing is not") {
    const auto [ahead, step] = GENERATE(table<Duration, bool>({
        {0s, false},
        {900ms, false},
        {-900ms, false},
        {1833ms, false},  // a twelfth of ten seconds, and the second
        {1834ms, true},
        {-1834ms, true},
        {-3h, true},
    }));
    CAPTURE(ahead.count());
    diagnostics::HealthWindow checkup;
    look(checkup, 10s, 1h);
    CHECK_FALSE(checkup.clock_step(at(10s)));
    look(checkup, 20s, 1h + ahead);
    const auto seen = checkup.clock_step(at(20s));
    REQUIRE(seen.has_value() == step);
    if (seen)
        CHECK(seen->by == ahead);
    look(checkup, 30s, 1h + ahead);
    CHECK(checkup.clock_step(at(20s) + diagnostics::HealthWindow::clock_step_ttl).has_value() ==
          step);
    CHECK_FALSE(checkup.clock_step(at(21s) + diagnostics::HealthWindow::clock_step_ttl));
}

TEST_CASE("a host that slept may have been slewed for all that time") {
    diagnostics::HealthWindow checkup;
    look(checkup, 10s, 0s);
    look(checkup, 130s, 10s);
    CHECK_FALSE(checkup.clock_step(at(130s)));
    look(checkup, 140s, 25s);
    CHECK(checkup.clock_step(at(140s)));
}

TEST_CASE("voters that cannot elect anybody are found when that lasts") {
    diagnostics::HealthWindow checkup;
    checkup.record_voters(at(10s), /*can_elect=*/false, /*all_present=*/false);
    CHECK_FALSE(checkup.leaderless_since(at(24s)));
    checkup.record_voters(at(20s), /*can_elect=*/false, /*all_present=*/false);
    CHECK(checkup.leaderless_since(at(25s)) == at(10s));
    checkup.record_voters(at(30s), /*can_elect=*/true, /*all_present=*/false);
    CHECK_FALSE(checkup.leaderless_since(at(60s)));
    CHECK_FALSE(checkup.voter_missing_since(at(5min)));
    CHECK(checkup.voter_missing_since(at(5min + 10s)) == at(10s));
    checkup.record_voters(at(400s), /*can_elect=*/true, /*all_present=*/true);
    CHECK_FALSE(checkup.voter_missing_since(at(1h)));
}

TEST_CASE("names that are claimed are remembered for minutes, each once, and not without end") {
    diagnostics::HealthWindow checkup;
    checkup.record_conflict(at(1s), claim("n1"));
    checkup.record_conflict(at(2s), claim("n2"));
    checkup.record_conflict(at(3s), claim("n1"));
    REQUIRE(checkup.conflicts(at(4s)).size() == 2);
    CHECK(checkup.conflicts(at(4s))[0].at == at(3s));
    CHECK(checkup.conflicts(at(3s) + diagnostics::HealthWindow::conflict_ttl).size() == 1);
    CHECK(checkup.conflicts(at(4s) + diagnostics::HealthWindow::conflict_ttl).empty());
    for (int i = 0; i < 100; ++i)
        checkup.record_conflict(at(10s), claim("m" + std::to_string(i)));
    CHECK(checkup.conflicts(at(11s)).size() == diagnostics::HealthWindow::max_conflicts);
}
