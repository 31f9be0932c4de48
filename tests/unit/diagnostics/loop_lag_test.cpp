#include "agent/features/diagnostics/loop_lag.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace std::chrono_literals;

TEST_CASE("LoopLag: counts each iteration in the bucket for its lag") {
    const auto [late, bucket] = GENERATE(table<Duration, std::size_t>({
        {-5ms, 0},
        {0ms, 0},
        {1ms, 0},
        {1ms + 1ns, 1},
        {20ms, 4},
        {499ms, 8},
        {5s, 11},
        {6h, 12},
    }));
    diagnostics::LoopLag lag;
    lag.record(TimePoint(10h), TimePoint(10h - late));
    for (std::size_t i = 0; i < lag.counts().size(); ++i)
        CHECK(lag.counts()[i] == (i == bucket ? 1U : 0U));
    CHECK(lag.turns() == 1);
    CHECK(lag.sum() == std::max(late, Duration{}));
}

TEST_CASE("LoopLag: an iteration without a deadline has no lag") {
    diagnostics::LoopLag lag;
    lag.record(TimePoint(10s), never);
    CHECK(lag.counts()[0] == 1);
    CHECK(lag.worst(TimePoint(10s)) == 0ms);
}

TEST_CASE("LoopLag: the worst lag expires after its TTL") {
    diagnostics::LoopLag lag;
    lag.record(TimePoint(100s), TimePoint(98s));
    lag.record(TimePoint(101s), TimePoint(100s));
    CHECK(lag.worst(TimePoint(101s)) == 2s);
    CHECK(lag.worst(TimePoint(100s + diagnostics::LoopLag::worst_ttl)) == 2s);
    CHECK(lag.worst(TimePoint(101s + diagnostics::LoopLag::worst_ttl)) == 0s);
    // After expiry, a smaller lag becomes the worst.
    lag.record(TimePoint(102s + diagnostics::LoopLag::worst_ttl),
               TimePoint(101s + diagnostics::LoopLag::worst_ttl));
    CHECK(lag.worst(TimePoint(102s + diagnostics::LoopLag::worst_ttl)) == 1s);
}
