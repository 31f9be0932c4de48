// Detects that this node has received no packets for a while, as when its cable was pulled or its
// machine was suspended. It has then missed gossip (docs/internals/detection.md, "Missed
// verdicts"). Pure.
#pragma once

#include <optional>
#include <utility>

#include "swim/base/time.h"
#include "swim/config.h"

namespace muster::swim {

class SilenceDetector {
public:
    explicit SilenceDetector(const Config& config) : config_(config) {}

    // Records that a packet arrived. Returns true if it ends a silence in which a member can have
    // failed.
    bool note_packet(TimePoint now) {
        const Duration shortest_suspicion =
            config_.probe_interval * static_cast<Duration::rep>(config_.suspicion_mult);
        const bool was_silent = exceeds(now, shortest_suspicion);
        is_behind_ = is_behind_ || was_silent;
        last_packet_ = now;
        reported_ = false;
        return was_silent;
    }

    // Returns true from the end of such a silence until caught_up().
    bool is_behind() const { return is_behind_; }
    void caught_up() { is_behind_ = false; }

    // Returns true once for each silence in which peers can have reaped a member.
    bool take_long_silence(TimePoint now) {
        return exceeds(now, config_.gossip_to_the_dead_time) && !std::exchange(reported_, true);
    }

private:
    // Without probes, silence is normal.
    bool exceeds(TimePoint now, Duration limit) const {
        return config_.notice_own_stall && config_.probe_interval > Duration::zero() &&
               last_packet_ && now - *last_packet_ > limit;
    }

    const Config& config_;
    std::optional<TimePoint> last_packet_;
    bool is_behind_ = false;
    bool reported_ = false;  // take_long_silence() has returned true since the last packet
};

}  // namespace muster::swim
