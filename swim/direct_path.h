// DirectPath describes the UDP path between this node and one member: whether it works, and how
// slow it is. An ack from the member itself counts however late it is, and a relayed one does not.
// That tells a slow link from a cut one (docs/internals/detection.md, "Slow and cut links"). Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "swim/base/time.h"

namespace muster::swim {

class DirectPath {
public:
    // An ack that took longer has probably waited for a paused process.
    static constexpr Duration max_round_trip = std::chrono::seconds(2);

    void note_ack(TimePoint now, Duration round_trip, bool is_late) {
        misses_ = 0;
        round_trip_ = std::chrono::ceil<Microseconds>(std::min(round_trip, max_round_trip));
        // A member that was paused acks all of its pings at once, which counts as one late ack.
        if (!is_late || now < last_late_ack_ + std::chrono::milliseconds(500))
            return;
        if (now >= last_late_ack_ + window)
            late_acks_ = 0;
        if (late_acks_ < min_late_acks)
            ++late_acks_;
        last_late_ack_ = now;
    }
    // Records a probe that has ended without a direct ack.
    void note_miss(TimePoint now) {
        if (misses_ == 0)
            first_miss_ = now;
        if (misses_ < min_misses)
            ++misses_;
    }

    // Returns the latest round trip, or zero if there is none.
    Duration round_trip() const { return round_trip_; }
    bool has_missed() const { return misses_ > 0; }
    bool keeps_missing() const { return misses_ > 1; }
    // These two ignore the occasional lost or late packet.
    bool is_cut(TimePoint now) const {
        return misses_ == min_misses && now >= first_miss_ + window;
    }
    bool is_slow(TimePoint now) const {
        return late_acks_ == min_late_acks && now < last_late_ack_ + window;
    }

private:
    using Microseconds = std::chrono::duration<std::int32_t, std::micro>;
    static constexpr Duration window = std::chrono::minutes(1);
    static constexpr std::uint8_t min_misses = 5;
    static constexpr std::uint8_t min_late_acks = 4;

    TimePoint first_miss_;
    TimePoint last_late_ack_;
    Microseconds round_trip_{};
    std::uint8_t misses_ = 0;  // since the last direct ack
    std::uint8_t late_acks_ = 0;
};

}  // namespace muster::swim
