// Counters for the outcomes of this node's probes, and a fixed-bucket histogram of direct
// round-trip times. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>

#include "swim/base/time.h"

namespace muster::swim {

struct ProbeCounts {
    // Inclusive upper bounds of the histogram's buckets. The last bucket is unbounded.
    static constexpr std::array<Duration, 14> bounds{
        std::chrono::microseconds(100),  std::chrono::microseconds(250),
        std::chrono::microseconds(500),  std::chrono::milliseconds(1),
        std::chrono::microseconds(2500), std::chrono::milliseconds(5),
        std::chrono::milliseconds(10),   std::chrono::milliseconds(25),
        std::chrono::milliseconds(50),   std::chrono::milliseconds(100),
        std::chrono::milliseconds(250),  std::chrono::milliseconds(500),
        std::chrono::milliseconds(1000), std::chrono::milliseconds(2500)};

    std::uint64_t begun = 0;
    // Successful probes: acked directly, after the indirect pings (relayed or late), or over TCP.
    std::uint64_t direct = 0, relayed = 0, streamed = 0;
    std::uint64_t failed = 0;
    // Probes that ended without a result because this agent had stalled.
    std::uint64_t forgiven = 0;
    // The number of direct acks in each bucket. Not cumulative.
    std::array<std::uint64_t, bounds.size() + 1> round_trips{};
    Duration round_trips_sum{};

    void note_direct(Duration round_trip) {
        ++direct;
        const auto bucket = std::ranges::lower_bound(bounds, round_trip);
        ++round_trips[static_cast<std::size_t>(bucket - bounds.begin())];
        round_trips_sum += std::max(round_trip, Duration::zero());
    }
};

}  // namespace muster::swim
