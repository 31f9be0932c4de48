// Tracks how often a member has refuted suspicions recently, to detect that it is degraded.
//
// In a lossy network, every member is suspected a few times a minute. A member that loses four
// fifths of its packets refutes about twenty times a minute and so is never declared dead
// (docs/detection.md, "Half broken").
#pragma once

#include <algorithm>
#include <cstdint>

#include "swim/base/time.h"

namespace muster::swim {

class Relapses {
public:
    // Records that refutations raised the member's incarnation by `rise`. At most one refutation
    // counts per probe interval, so that a burst of suspicions does not mark the member as
    // degraded. A rise greater than the number of elapsed intervals counts as one, because it
    // answers a suspicion of an incarnation that never existed. The count decays by one every eight
    // intervals.
    void note(TimePoint now, Duration interval, std::uint32_t rise) {
        const auto passed = interval > Duration::zero() ? (now - noted_) / interval : 0;
        if (passed < 1) {
            return;
        }
        const Duration::rep times = rise > passed ? 1 : rise;
        // Refutations that are reported together may be hours apart. Assume that they started at
        // the previous report and have decayed since, but always count the last one.
        const Duration remembered = std::max(forgotten_, noted_) + times * lasting * interval - now;
        noted_ = now;
        forgotten_ =
            now + std::clamp<Duration>(remembered, lasting * interval, most * lasting * interval);
    }
    // Returns true if the count exceeds seven, which general packet loss does not explain.
    bool half_broken(TimePoint now, Duration interval) const {
        return forgotten_ - now > 7 * lasting * interval;
    }

private:
    static constexpr int lasting = 8;
    static constexpr int most = 10;

    TimePoint noted_{};
    TimePoint forgotten_{};  // when the count reaches zero
};

}  // namespace muster::swim
