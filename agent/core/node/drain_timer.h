// DrainTimer records whether this node is drained and until when (docs/maintain.md, "Drain"). Its
// owner updates the muster tag, the snapshot and the election. Pure.
#pragma once

#include <optional>

#include "swim/base/time.h"

namespace muster {

class DrainTimer {
public:
    // `until` is the deadline saved by the previous run. It is `never` for a drain without a
    // deadline, and nullopt if the node was not drained. A saved deadline follows the wall clock,
    // which may be corrected after a boot, so it does not expire in the first minutes of uptime.
    explicit DrainTimer(std::optional<TimePoint> until) : until_(until) {}

    // Sets or clears the deadline. Returns true if active() changed, which must be announced.
    bool set(std::optional<TimePoint> until);
    // Ends the drain if its deadline has passed, and returns true if so.
    bool tick(TimePoint now);
    // Sets the offset from TimePoint to wall time.
    void set_wall(Duration offset);
    TimePoint next_deadline() const;

    bool active() const { return until_.has_value(); }
    const std::optional<TimePoint>& until() const { return until_; }

private:
    std::optional<TimePoint> until_;
    bool set_in_this_run_ = false;
    std::optional<Duration> wall_offset_;
};

}  // namespace muster
