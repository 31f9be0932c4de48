#include "agent/core/cluster/reconnect/seed_schedule.h"

#include <catch2/catch.hpp>

#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

namespace {

// Returns the times of the seed lookups during the next `duration`.
std::vector<TimePoint> lookups(SeedSchedule& seeds, TimePoint now, Duration duration) {
    std::vector<TimePoint> all;
    const TimePoint end = now + duration;
    while (seeds.next_deadline() <= end) {
        const TimePoint due = std::max(now, seeds.next_deadline());
        REQUIRE(seeds.tick(due));
        REQUIRE(seeds.next_deadline() > due);
        all.push_back(due);
    }
    return all;
}

SeedSchedule started(TimePoint now) {
    SeedSchedule seeds(Config{}, Random(3));
    seeds.start(now);
    seeds.set_counts(now, /*alive=*/1, /*missing=*/0);
    return seeds;
}

}  // namespace

TEST_CASE("SeedSchedule: schedules no lookup until it is started") {
    SeedSchedule seeds(Config{}, Random(3));
    CHECK(seeds.next_deadline() == never);
    CHECK_FALSE(seeds.tick(at(1h)));
}

TEST_CASE("SeedSchedule: a lone agent backs off only after ten minutes") {
    SeedSchedule seeds = started(at(0s));
    CHECK(lookups(seeds, at(0s), 10min).size() >= 300);    // at most 2 s apart
    CHECK(lookups(seeds, at(10min), 10min).size() <= 40);  // at least 15 s apart
}

TEST_CASE("SeedSchedule: an agent that has lost a large cluster backs off at once") {
    SeedSchedule seeds = started(at(0s));
    seeds.set_counts(at(0s), /*alive=*/1, /*missing=*/100);
    const auto all = lookups(seeds, at(0s), 10min);
    REQUIRE(all.size() > 6);
    CHECK(all[0] == at(0s));
    for (std::size_t i = 1; i < all.size(); ++i) {
        const Duration interval = std::min<Duration>(2s * (1 << std::min<std::size_t>(i, 5)), 30s);
        INFO("interval " << i);
        CHECK(all[i] - all[i - 1] <= interval);
        CHECK(all[i] - all[i - 1] > interval / 2);
    }
}

TEST_CASE("SeedSchedule: missing members bring a lookup forward only after the first join") {
    SeedSchedule seeds = started(at(0s));
    REQUIRE(seeds.tick(at(0s)));
    seeds.set_counts(at(1s), /*alive=*/2, /*missing=*/0);
    CHECK(seeds.next_deadline() > at(15s));
    seeds.set_counts(at(2s), /*alive=*/2, /*missing=*/3);
    CHECK(seeds.next_deadline() > at(15s));
    seeds.joined(at(3s));
    CHECK(seeds.next_deadline() < at(8s));
    seeds.set_counts(at(4s), /*alive=*/5, /*missing=*/0);
    CHECK(seeds.next_deadline() > at(15s));
    // All peers left gracefully, so none is missing.
    seeds.set_counts(at(5s), /*alive=*/1, /*missing=*/0);
    CHECK(seeds.next_deadline() > at(15s));
}

TEST_CASE("SeedSchedule: retries an unreachable seed even if no member is missing") {
    SeedSchedule seeds = started(at(0s));
    REQUIRE(seeds.tick(at(0s)));
    seeds.joined(at(1s));
    seeds.set_counts(at(1s), /*alive=*/3, /*missing=*/0);
    seeds.tried(at(10s), /*any_unreachable=*/true);
    CHECK(seeds.next_deadline() < at(17s));
    CHECK(lookups(seeds, at(10s), 1h).size() >= 40);
    seeds.tried(at(1h), /*any_unreachable=*/true);
    CHECK(seeds.next_deadline() > at(1h) + 30s);  // the backoff is not reset
    seeds.tried(at(1h), /*any_unreachable=*/false);
    CHECK(lookups(seeds, at(1h), 1h).size() >= 39);  // the seeds may change
}

TEST_CASE("SeedSchedule: one failure in a large cluster causes no thundering herd") {
    SeedSchedule seeds = started(at(0s));
    REQUIRE(seeds.tick(at(0s)));
    seeds.set_counts(at(1s), 1000, 0);
    seeds.joined(at(1s));
    seeds.set_counts(at(24h), 999, 1);
    CHECK(seeds.next_deadline() > at(24h) + 999s);
    CHECK(seeds.next_deadline() <= at(24h) + 1998s);
    const auto all = lookups(seeds, at(24h), 100h);
    CHECK(all.size() >= 100);  // at least hourly
    CHECK(all.size() <= 202);
}

TEST_CASE("SeedSchedule: the backoff resets each time members go missing") {
    SeedSchedule seeds = started(at(0s));
    seeds.joined(at(0s));
    seeds.set_counts(at(0s), 2, 1);
    lookups(seeds, at(0s), 1h);
    seeds.set_counts(at(1h), 3, 0);
    seeds.set_counts(at(2h), 2, 1);
    CHECK(seeds.next_deadline() > at(2h + 2s));
    CHECK(seeds.next_deadline() <= at(2h + 4s));
}
