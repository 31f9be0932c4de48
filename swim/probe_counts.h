// How our own probes ended, and how long those took that were answered at once: a histogram with
// fixed buckets. Pure; counting costs a few comparisons.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>

#include "swim/base/time.h"

namespace muster::swim {

struct ProbeCounts {
    // Upper bounds of the buckets of round trips; the last bucket has none.
    static constexpr std::array<Duration, 14> bounds{
        std::chrono::microseconds(100),  std::chrono::microseconds(250),
        std::chrono::microseconds(500),  std::chrono::milliseconds(1),
        std::chrono::microseconds(2500), std::chrono::milliseconds(5),
        std::chrono::milliseconds(10),   std::chrono::milliseconds(25),
        std::chrono::milliseconds(50),   std::chrono::milliseconds(100),
        std::chrono::milliseconds(250),  std::chrono::milliseconds(500),
        std::chrono::milliseconds(1000), std::chrono::milliseconds(2500)};

    std::uint64_t begun = 0;
    // Answered: at once; after others were asked to try it too (by way of them, or late); by TCP.
    std::uint64_t direct = 0, relayed = 0, streamed = 0;
    std::uint64_t failed = 0;
    // Ended without a verdict, because this agent itself had stalled.
    std::uint64_t forgiven = 0;
    // Of the direct ones: by bucket, each with those up to its bound that are in no bucket before.
    std::array<std::uint64_t, bounds.size() + 1> round_trips{};
    Duration round_trips_sum{};

    void note_direct(Duration round_trip) {
        ++direct;
        const auto bucket = std::lower_bound(bounds.begin(), bounds.end(), round_trip);
        ++round_trips[static_cast<std::size_t>(bucket - bounds.begin())];
        round_trips_sum += std::max(round_trip, Duration::zero());
    }
};

}  // namespace muster::swim
