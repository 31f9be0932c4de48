// LockEventLimiter selects the lock events that enter the history (docs/internals/events.md, "Lock
// events"). A lock can change hands thousands of times a second. Recording each time would push the
// membership changes out of the journal, and run hooks and watches at that rate. Pure.
//
// Acquisitions have a budget for each name, so that a busy lock does not hide a quiet one, and a
// budget for all names. A release is recorded if its acquisition was. The remaining events are rare
// and matter most, so they have a budget of their own.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "agent/features/history/lock_event.h"
#include "swim/base/token_bucket.h"

namespace muster::history {

class LockEventLimiter {
public:
    // Returns the change to record, or nullopt if the event is omitted.
    // REQUIRES: each acquisition is eventually followed by another event with its token.
    std::optional<Change> admit(TimePoint now, const LockEvent& event);

private:
    struct PerName {
        TokenBucket budget{std::chrono::minutes(1), 30};
        std::uint64_t omitted = 0;  // acquisitions since the last recorded one
    };

    std::optional<Change> admit_acquisition(TimePoint now, const LockEvent& event);

    std::map<Bytes, PerName> names_;
    TokenBucket acquisitions_{std::chrono::seconds(20), 200};
    TokenBucket others_{std::chrono::minutes(1), 200};
    std::set<std::uint64_t> omitted_holds_;  // the tokens of those that have not ended
};

}  // namespace muster::history
