// LossDetector detects packet loss across the whole network. It reports loss when half of all
// members have refuted at least twice within a minute (docs/internals/detection.md, "Degraded
// members"). Frequent refutations then say nothing about an individual member.
//
// It counts in fixed one-minute windows, and each member at most once per window. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "swim/base/time.h"

namespace muster::cluster {

class LossDetector {
public:
    // Per-member state, which the caller stores.
    struct Entry {
        std::int64_t minute = -1;
        bool counted = false;
    };

    // Records a refutation by the member that `entry` belongs to.
    void record_refutation(TimePoint now, Entry& entry) {
        advance(now);
        if (entry.minute != minute_)
            entry = {minute_, false};
        else if (!std::exchange(entry.counted, true))
            ++current_count_;
    }
    // Discards the member's first refutation of this minute, which turned out to be a restart.
    static void forget(Entry& entry) {
        if (!entry.counted)
            entry = {};
    }
    // Returns true if `entry` can no longer affect the count.
    static bool is_idle(TimePoint now, const Entry& entry) {
        return entry.minute != minute_of(now);
    }
    bool is_lossy(TimePoint now, std::size_t members) {
        constexpr std::size_t min_members = 3;  // fewer prove nothing, even in a small cluster
        advance(now);
        return std::max(current_count_, previous_count_) >=
               std::max(min_members, (members + 1) / 2);
    }

private:
    static std::int64_t minute_of(TimePoint now) {
        return now.time_since_epoch() / std::chrono::minutes(1);
    }
    void advance(TimePoint now) {
        const std::int64_t minute = minute_of(now);
        if (minute != minute_) {
            previous_count_ = minute == minute_ + 1 ? current_count_ : 0;
            current_count_ = 0;
            minute_ = minute;
        }
    }

    std::int64_t minute_ = -1;
    std::size_t current_count_ = 0;   // members counted in the current minute
    std::size_t previous_count_ = 0;  // members counted in the previous minute
};

}  // namespace muster::cluster
