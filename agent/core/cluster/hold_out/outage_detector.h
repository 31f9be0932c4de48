// OutageDetector tells a failure of the network from the failure of one member. Members that fail
// together are not at fault (docs/internals/detection.md, "Held out"). Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <set>

#include "swim/base/time.h"

namespace muster::cluster {

// Returns how many of `members` must be affected at once for the network to be the likely cause: a
// fifth, and at least two.
constexpr std::size_t outage_size(std::size_t members) {
    return std::max<std::size_t>(2, (members + 4) / 5);
}

// The state of the rest of the cluster when one member fails or refutes.
struct Circumstances {
    std::size_t members = 0;         // known members that have not left
    std::size_t suspects = 0;        // members that SWIM suspects
    bool observer_impaired = false;  // its own link may be at fault
};

class OutageDetector {
public:
    void note_failure(TimePoint now, const Circumstances& circumstances) {
        failures_.erase(failures_.begin(), failures_.lower_bound(now - window));
        failures_.insert(now);
        if (circumstances.observer_impaired ||
            failures_.size() + circumstances.suspects >= outage_size(circumstances.members)) {
            last_outage_ = now;
        }
    }

    // Records the return of the member that failed at `failed_at`. Returns true if there was an
    // outage while it was failed.
    bool note_return(TimePoint failed_at) {
        if (const auto failure = failures_.find(failed_at); failure != failures_.end())
            failures_.erase(failure);
        return last_outage_ >= failed_at;
    }

private:
    // Failures that are further apart than this are unrelated.
    static constexpr Duration window = std::chrono::minutes(1);

    std::multiset<TimePoint> failures_;  // of members that have not returned
    TimePoint last_outage_ = TimePoint::min();
};

}  // namespace muster::cluster
