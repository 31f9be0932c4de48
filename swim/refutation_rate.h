// Whether a member is half broken: how often it has had to refute of late.
//
// In a lossy network each member is accused a few times a minute. One of whose packets a
// fifth get through refutes twenty times a minute, and so never dies (docs/detection.md, "Half
// broken").
#pragma once

#include <algorithm>
#include <cstdint>

#include "swim/base/time.h"

namespace muster::swim {

class Relapses {
public:
    // Its incarnation has risen by so much, by refutations, since that was noted last. One counts
    // in a probe interval, or a burst of accusations would be an illness; a leap is one, since
    // somebody accused an incarnation that never was. One is forgotten every eight intervals.
    void note(TimePoint now, Duration interval, std::uint32_t rise) {
        const auto passed = interval > Duration::zero() ? (now - noted_) / interval : 0;
        if (passed < 1) {
            return;
        }
        const Duration::rep times = rise > passed ? 1 : rise;
        // We may hear of many at once that are hours apart: all but the last are forgotten since.
        const Duration remembered = std::max(forgotten_, noted_) + times * lasting * interval - now;
        noted_ = now;
        forgotten_ =
            now + std::clamp<Duration>(remembered, lasting * interval, most * lasting * interval);
    }
    // No network's loss explains it.
    bool half_broken(TimePoint now, Duration interval) const {
        return forgotten_ - now > 7 * lasting * interval;
    }

private:
    static constexpr int lasting = 8;
    static constexpr int most = 10;

    TimePoint noted_{};
    TimePoint forgotten_{};  // when all of them are
};

}  // namespace muster::swim
