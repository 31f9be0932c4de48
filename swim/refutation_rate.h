// Tracks how often a member has refuted suspicions recently, to detect that it is degraded.
//
// In a lossy network, every member is suspected a few times a minute. A member that loses four
// fifths of its packets refutes about twenty times a minute and so is never declared dead
// (docs/internals/detection.md, "Degraded members").
#pragma once

#include <algorithm>
#include <cstdint>

#include "swim/base/time.h"

namespace muster::swim {

class RefutationRate {
public:
    // Records that refutations raised the member's incarnation by `rise`. At most one refutation
    // counts per probe interval, so that a burst of suspicions does not mark the member as
    // degraded. A rise greater than the number of elapsed intervals counts as one, because it
    // answers a suspicion of an incarnation that never existed. The count decays by one every eight
    // intervals.
    void note(TimePoint now, Duration interval, std::uint32_t rise) {
        const auto passed = interval > Duration::zero() ? (now - noted_) / interval : 0;
        if (passed < 1)
            return;
        const Duration::rep times = rise > passed ? 1 : rise;
        // Refutations that are reported together may be hours apart. Assume that they started at
        // the previous report and have decayed since, but always count the last one.
        const Duration remaining =
            std::max(decays_at_, noted_) + times * decay_intervals * interval - now;
        noted_ = now;
        decays_at_ = now + std::clamp<Duration>(remaining, decay_intervals * interval,
                                                max_count * decay_intervals * interval);
    }
    // Sets the count to zero.
    void reset() { decays_at_ = {}; }
    // Returns true if the count exceeds seven, which general packet loss does not explain.
    bool is_degraded(TimePoint now, Duration interval) const {
        return decays_at_ - now > 7 * decay_intervals * interval;
    }

private:
    static constexpr int decay_intervals = 8;
    static constexpr int max_count = 10;

    TimePoint noted_{};
    TimePoint decays_at_{};  // when the count reaches zero
};

}  // namespace muster::swim
