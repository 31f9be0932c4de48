// Whether the network loses so much that refutations say nothing of who refutes: half of all
// members had to do so twice or more within a minute (docs/detection.md, "Half broken").
//
// Counts by whole minutes, each member once. Pure.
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
    // What a member has to do with it; kept with the member.
    struct Share {
        std::int64_t minute = -1;
        bool counted = false;
    };

    // The member has refuted.
    void note(TimePoint now, Share& share) {
        turn(now);
        if (share.minute != minute_) {
            share = {minute_, false};
        } else if (!std::exchange(share.counted, true)) {
            ++restless_;
        }
    }
    bool is_general(TimePoint now, std::size_t members) {
        constexpr std::size_t least = 3;  // in a small cluster a few say nothing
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
    std::size_t restless_ = 0;  // members in this minute, so far
    std::size_t before_ = 0;    // in the minute before
};

}  // namespace muster::cluster
