#include "swim/base/token_bucket.h"

#include <catch2/catch.hpp>

namespace muster {
namespace {

using namespace std::chrono_literals;

TEST_CASE("TokenBucket: allows a burst, then limits to the rate") {
    TokenBucket bucket({.rate = 10, .burst = 3});
    TimePoint now{Duration(100s)};
    for (int i = 0; i < 3; ++i)
        CHECK_FALSE(bucket.take(now));
    CHECK(bucket.take(now) == Duration(100ms));
    now += 60ms;
    CHECK(bucket.take(now) == Duration(40ms));
    now += 40ms;
    CHECK_FALSE(bucket.take(now));
    CHECK(bucket.take(now) == Duration(100ms));
}

TEST_CASE("TokenBucket: an idle bucket fills only up to the burst size") {
    TokenBucket bucket({.rate = 10, .burst = 3});
    TimePoint now{};
    (void)bucket.take(now);
    now += 24h;
    for (int i = 0; i < 3; ++i)
        CHECK_FALSE(bucket.take(now));
    CHECK(bucket.take(now));
}

TEST_CASE("TokenBucket: the long-term rate holds under frequent requests") {
    TokenBucket bucket({.rate = 200, .burst = 50});
    int taken = 0;
    for (TimePoint now{}; now < TimePoint(100s); now += 1ms)
        taken += bucket.take(now) ? 0 : 1;
    CHECK(taken >= 200 * 100);
    CHECK(taken <= 200 * 100 + 50);
}

TEST_CASE("TokenBucket: names the times of its next token and of its last") {
    TokenBucket bucket(std::chrono::seconds(1), 2);
    const TimePoint now{std::chrono::hours(1)};
    for (int i = 0; i < 2; ++i) {
        CHECK(bucket.next_token() <= now);
        CHECK_FALSE(bucket.take(now));
    }
    CHECK(bucket.next_token() == now + std::chrono::seconds(1));
    CHECK(bucket.full_at() == now + std::chrono::seconds(2));
    CHECK(bucket.take(now));
    bucket.refill();
    CHECK(bucket.full_at() <= now);
    CHECK_FALSE(bucket.take(now));
}

TEST_CASE("TokenBucket: a rate of 0 means unlimited") {
    TokenBucket bucket({.rate = 0, .burst = 1});
    for (int i = 0; i < 1000; ++i)
        CHECK_FALSE(bucket.take(TimePoint{}));
}

}  // namespace
}  // namespace muster
