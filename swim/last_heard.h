// Records when a member last acked our probes on each path (direct, relayed, TCP), and its last
// direct round-trip time. This distinguishes a blocked UDP port from a dead host. Every entry in
// the member table has one, so it is packed into 16 bytes. The prober writes it, and it is never
// sent to peers. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>

#include "swim/base/time.h"

namespace muster::swim {

class LastHeard {
public:
    void direct(TimePoint now, Duration round_trip) {
        direct_ = stamp(now);
        round_trip_ = static_cast<std::uint32_t>(
            std::clamp<std::int64_t>(round_trip / std::chrono::microseconds(1), 1, max_value));
    }
    void relayed(TimePoint now) { relayed_ = stamp(now); }
    void streamed(TimePoint now) { streamed_ = stamp(now); }

    // These return the time of the last ack with a resolution of 0.1 s, or nullopt if there was
    // none.
    std::optional<TimePoint> direct() const { return to_time_point(direct_); }
    // An ack that arrived after the indirect pings were sent. It was either relayed or late.
    std::optional<TimePoint> relayed() const { return to_time_point(relayed_); }
    // An ack over TCP, after the UDP ping timed out.
    std::optional<TimePoint> streamed() const { return to_time_point(streamed_); }
    // Returns the round-trip time of the last direct ack, with a resolution of 1 microsecond.
    std::optional<Duration> round_trip() const {
        return round_trip_ == 0 ? std::nullopt
                                : std::optional<Duration>(std::chrono::microseconds(round_trip_));
    }

private:
    static constexpr std::int64_t max_value = std::numeric_limits<std::uint32_t>::max();
    static constexpr Duration unit = std::chrono::milliseconds(100);

    static std::uint32_t stamp(TimePoint at) {
        return static_cast<std::uint32_t>(
            std::clamp<std::int64_t>(at.time_since_epoch() / unit, 1, max_value));
    }
    static std::optional<TimePoint> to_time_point(std::uint32_t stamp) {
        return stamp == 0 ? std::nullopt : std::optional(TimePoint(stamp * unit));
    }

    std::uint32_t direct_ = 0;
    std::uint32_t relayed_ = 0;
    std::uint32_t streamed_ = 0;
    std::uint32_t round_trip_ = 0;
};
static_assert(sizeof(LastHeard) == 16);

}  // namespace muster::swim
