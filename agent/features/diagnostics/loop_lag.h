// LoopLag measures how late the event loop runs after its timer was due. Lag shows that the agent
// is short of CPU or was paused. It keeps a histogram with fixed buckets and the recent maximum.
// Pure. Recording a sample costs a few comparisons.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <span>

#include "swim/base/time.h"

namespace muster::diagnostics {

class LoopLag {
public:
    // Inclusive upper bounds of the buckets. One more bucket holds all larger values.
    static constexpr std::array<Duration, 12> bounds{
        std::chrono::milliseconds(1),    std::chrono::milliseconds(2),
        std::chrono::milliseconds(5),    std::chrono::milliseconds(10),
        std::chrono::milliseconds(20),   std::chrono::milliseconds(50),
        std::chrono::milliseconds(100),  std::chrono::milliseconds(200),
        std::chrono::milliseconds(500),  std::chrono::milliseconds(1000),
        std::chrono::milliseconds(2000), std::chrono::milliseconds(5000)};
    // How long the maximum is kept.
    static constexpr Duration worst_ttl = std::chrono::minutes(10);

    // Records a loop iteration that was due at `due`. An early iteration has zero lag.
    void record(TimePoint now, TimePoint due);

    // Returns the number of iterations in each bucket. The counts are not cumulative.
    std::span<const std::uint64_t> counts() const { return counts_; }
    std::uint64_t turns() const { return turns_; }
    Duration sum() const { return sum_; }
    // Returns the largest lag of roughly the last ten minutes.
    Duration worst(TimePoint now) const {
        return now - worst_at_ <= worst_ttl ? worst_ : Duration{};
    }

private:
    std::array<std::uint64_t, bounds.size() + 1> counts_{};
    std::uint64_t turns_ = 0;
    Duration sum_{};
    Duration worst_{};
    TimePoint worst_at_{};
};

}  // namespace muster::diagnostics
