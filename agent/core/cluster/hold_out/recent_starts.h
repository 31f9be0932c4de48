// RecentStarts recognises one member's restarts, including those too quick for it to be declared
// failed (docs/internals/detection.md, "Restarts and crash loops").
//
// A start raises the member's incarnation, as a refutation does, but it also sends a join intent.
// Gossip delivers the two in either order, so this class pairs them. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "swim/base/time.h"

namespace muster::cluster {

// This many starts within crash_loop_window are a crash loop.
inline constexpr std::size_t crash_loop_starts = 8;
inline constexpr Duration crash_loop_window = std::chrono::minutes(1);

class RecentStarts {
public:
    // These record half of a start. They return true if the other half came shortly before.
    bool note_rise(TimePoint now) { return pair(now, rise_, intent_); }
    bool note_intent(TimePoint now) { return pair(now, intent_, rise_); }

    // Returns true if the member has just started, and that start belongs to a crash loop.
    bool is_crash_loop(TimePoint now) const {
        return starts_.size() == crash_loop_starts && now - starts_.back() <= max_gap &&
               starts_.back() - starts_.front() < crash_loop_window;
    }
    // Returns true if nothing that was recorded can still matter.
    bool is_idle(TimePoint now) const {
        return !is_waiting(now, rise_) && !is_waiting(now, intent_) &&
               (starts_.empty() || now - starts_.back() >= crash_loop_window);
    }

private:
    using Half = std::optional<TimePoint>;
    static constexpr Duration max_gap = std::chrono::seconds(5);

    static bool is_waiting(TimePoint now, const Half& half) {
        return half && now - *half <= max_gap;
    }

    bool pair(TimePoint now, Half& arrived, Half& other) {
        if (!is_waiting(now, other)) {
            arrived = now;
            return false;
        }
        other.reset();
        if (starts_.size() == crash_loop_starts)
            starts_.erase(starts_.begin());
        starts_.push_back(now);
        return true;
    }

    Half rise_;
    Half intent_;
    std::vector<TimePoint> starts_;  // oldest first
};

}  // namespace muster::cluster
