// LossDetector detects packet loss across the whole network. It reports loss when half of all
// members have refuted at least twice within a minute (docs/detection.md, "Half broken"). Frequent
// refutations then say nothing about an individual member.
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

class Unrest {
public:
    // Per-member state, which the caller stores.
    struct Share {
        std::int64_t minute = -1;
        bool counted = false;
    };

    // Records a refutation by the member that `entry` belongs to.
    void note(TimePoint now, Share& share) {
        turn(now);
        if (share.minute != minute_) {
            share = {minute_, false};
        } else if (!std::exchange(share.counted, true)) {
            ++restless_;
        }
    }
    bool is_general(TimePoint now, std::size_t members) {
        constexpr std::size_t least = 3;  // fewer prove nothing, even in a small cluster
        turn(now);
        return std::max(restless_, before_) >= std::max(least, (members + 1) / 2);
    }

private:
    void turn(TimePoint now) {
        const std::int64_t minute = now.time_since_epoch() / std::chrono::minutes(1);
        if (minute != minute_) {
            before_ = minute == minute_ + 1 ? restless_ : 0;
            restless_ = 0;
            minute_ = minute;
        }
    }

    std::int64_t minute_ = -1;
    std::size_t restless_ = 0;  // members counted in the current minute
    std::size_t before_ = 0;    // members counted in the previous minute
};

}  // namespace muster::cluster
