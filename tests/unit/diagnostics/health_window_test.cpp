#include "agent/features/diagnostics/health_window.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace std::chrono_literals;

namespace {

TimePoint at(Duration time) {
    return TimePoint(time);
}

// Takes a sample on a host whose wall clock is `ahead` of the node's clock.
void take_sample(diagnostics::HealthWindow& window, Duration now, Duration ahead,
                 const diagnostics::HealthCounters& counters = {}) {
    window.sample(at(now), (now + ahead).count(), counters);
}

NameConflict claim(Bytes name) {
    NameConflict conflict;
    conflict.name = std::move(name);
    return conflict;
}

}  // namespace

TEST_CASE("HealthWindow: a sample is due every ten seconds") {
    diagnostics::HealthWindow window;
    CHECK(window.due(at(1s)));
    take_sample(window, 1s, 0s);
    CHECK_FALSE(window.due(at(10s)));
    CHECK(window.due(at(11s)));
}

TEST_CASE("HealthWindow: covers the time since startup, then the last 5 to 10 minutes") {
    diagnostics::HealthWindow window;
    diagnostics::HealthCounters counters;
    for (Duration now = 1s; now <= 16min; now += 10s) {
        counters.refutations = static_cast<std::uint64_t>(now / 1s);
        take_sample(window, now, 0s, counters);
        const auto lately = std::chrono::seconds(window.recent(counters).refutations);
        CAPTURE(now.count());
        CHECK(lately <= std::min<Duration>(now, 10min + 20s));
        CHECK(lately >= std::min<Duration>(now, 5min));
    }
    CHECK(window.recent({.probes = 7}).probes == 7);
}

TEST_CASE("HealthWindow: detects a wall clock step and ignores slewing") {
    const auto [ahead, step] = GENERATE(table<Duration, bool>({
        {0s, false},
        {900ms, false},
        {-900ms, false},
        {1833ms, false},  // 10 s / 12 of slewing, plus 1 s of tolerance
        {1834ms, true},
        {-1834ms, true},
        {-3h, true},
    }));
    CAPTURE(ahead.count());
    diagnostics::HealthWindow window;
    take_sample(window, 10s, 1h);
    CHECK_FALSE(window.clock_step(at(10s)));
    take_sample(window, 20s, 1h + ahead);
    const auto seen = window.clock_step(at(20s));
    REQUIRE(seen.has_value() == step);
    if (seen)
        CHECK(seen->by == ahead);
    take_sample(window, 30s, 1h + ahead);
    CHECK(window.clock_step(at(20s) + diagnostics::HealthWindow::clock_step_ttl).has_value() ==
          step);
    CHECK_FALSE(window.clock_step(at(21s) + diagnostics::HealthWindow::clock_step_ttl));
}

TEST_CASE("HealthWindow: allows for slewing while the host was suspended") {
    diagnostics::HealthWindow window;
    take_sample(window, 10s, 0s);
    take_sample(window, 130s, 10s);
    CHECK_FALSE(window.clock_step(at(130s)));
    take_sample(window, 140s, 25s);
    CHECK(window.clock_step(at(140s)));
}

TEST_CASE("HealthWindow: reports a lost quorum only if it persists") {
    diagnostics::HealthWindow window;
    window.record_voters(at(10s), /*has_leader=*/false, /*all_present=*/false);
    CHECK_FALSE(window.leaderless_since(at(24s)));
    window.record_voters(at(20s), /*has_leader=*/false, /*all_present=*/false);
    CHECK(window.leaderless_since(at(25s)) == at(10s));
    window.record_voters(at(30s), /*has_leader=*/true, /*all_present=*/false);
    CHECK_FALSE(window.leaderless_since(at(60s)));
    CHECK_FALSE(window.voter_missing_since(at(24s)));
    CHECK(window.voter_missing_since(at(30s)) == at(10s));
    window.record_voters(at(400s), /*has_leader=*/true, /*all_present=*/true);
    CHECK_FALSE(window.voter_missing_since(at(1h)));
}

TEST_CASE("HealthWindow: name conflicts are deduplicated, bounded and expire") {
    diagnostics::HealthWindow window;
    window.record_conflict(at(1s), claim("n1"));
    window.record_conflict(at(2s), claim("n2"));
    window.record_conflict(at(3s), claim("n1"));
    REQUIRE(window.conflicts(at(4s)).size() == 2);
    CHECK(window.conflicts(at(4s))[0].at == at(3s));
    CHECK(window.conflicts(at(3s) + diagnostics::HealthWindow::conflict_ttl).size() == 1);
    CHECK(window.conflicts(at(4s) + diagnostics::HealthWindow::conflict_ttl).empty());
    for (int i = 0; i < 100; ++i)
        window.record_conflict(at(10s), claim("m" + std::to_string(i)));
    CHECK(window.conflicts(at(11s)).size() == diagnostics::HealthWindow::max_conflicts);
}

TEST_CASE("HealthWindow: a name conflict lasts until the member leaves, moves or is replaced") {
    const Endpoint ours = *Endpoint::parse("10.0.0.3", 7946);
    const Endpoint other = *Endpoint::parse("10.0.0.9", 7946);
    const Endpoint third = *Endpoint::parse("10.0.0.8", 7946);
    const diagnostics::HealthWindow::Conflict conflict{at(10s), {"n3", ours, other}};
    CHECK_FALSE(conflict.is_resolved(ours, std::nullopt));
    CHECK(conflict.is_resolved(std::nullopt, std::nullopt));
    CHECK(conflict.is_resolved(other, std::nullopt));
    CHECK(conflict.is_resolved(third, std::nullopt));

    SECTION("this agent replaces the host that made the claim") {
        CHECK(conflict.is_resolved(ours, swim::NameHolder{other, std::nullopt}));
        CHECK(conflict.is_resolved(ours, swim::NameHolder{other, at(11s)}));
    }
    SECTION("the replaced host has come back, or another host made the claim") {
        CHECK_FALSE(conflict.is_resolved(ours, swim::NameHolder{other, at(9s)}));
        CHECK_FALSE(conflict.is_resolved(ours, swim::NameHolder{third, at(11s)}));
    }
}
