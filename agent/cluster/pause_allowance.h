// PauseAllowance decides when an agent that was paused may end its own hold. The pause explains why
// it failed, so its link is not suspect. A host that keeps pausing is held like any other
// (docs/internals/detection.md, "Ending a hold"). Pure.
#pragma once

#include <array>
#include <chrono>
#include <optional>

#include "agent/cluster/flap_damper.h"
#include "swim/base/time.h"

namespace muster::cluster {

class PauseAllowance {
public:
    // Records that a pause has just ended that was long enough to make this agent fail.
    void note_pause(TimePoint now) { resumed_ = now; }

    // Returns true if a hold may be ended now. That is allowed once per pause, and twice per
    // flap_window.
    bool take(TimePoint now) {
        if (!resumed_ || now - *resumed_ > max_delay ||
            (taken_[0] && now - *taken_[0] < flap_window)) {
            return false;
        }
        resumed_.reset();
        taken_ = {taken_[1], now};
        return true;
    }

private:
    // A pause does not explain a hold that is announced later than this.
    static constexpr Duration max_delay = std::chrono::seconds(30);

    std::optional<TimePoint> resumed_;
    std::array<std::optional<TimePoint>, 2> taken_;  // oldest first
};

}  // namespace muster::cluster
