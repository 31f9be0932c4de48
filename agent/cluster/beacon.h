// The beacon: a query without an answer that one agent sends at an interval, so that each can tell
// how far behind the others' news it is (docs/monitoring/README.md, "How far behind").
//
// Who sends: whoever has long heard of no other's. So one of those that may goes on, and the next
// follows when it is gone; none is chosen, and no view is asked. Agents differ in their patience by
// their names.
//
// What counts: a beacon is heard when it comes from the wire, one of ours as well: the others pass
// it on to us too. Who is cut off hears nothing, whoever sends. No clock is compared with another:
// a beacon says when the next one is due. Pure.
#pragma once

#include <optional>

#include "agent/cluster/lamport.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::cluster {

class Beacon {
public:
    // `interval`: of ours; zero: this agent sends none.
    Beacon(Bytes name, Duration interval);

    // From now on.
    void start(TimePoint now);
    // One came from the wire, of this time, by `source`, who sends the next one after `interval`.
    // Any number of copies.
    void hear(TimePoint now, LamportTime ltime, BytesView source, Duration interval);
    // True: one of ours is to be sent now.
    [[nodiscard]] bool tick(TimePoint now);
    TimePoint next_deadline() const { return ours_; }
    Duration interval() const { return interval_; }

    // When the next one should be heard here; none: none was ever heard.
    const std::optional<TimePoint>& due() const { return due_; }

private:
    // From 2.25 to 2.75 intervals, the same for one name: one that gossip missed changes nothing.
    Duration patience(Duration interval) const;

    Bytes name_;
    Duration interval_;
    bool sends_ = false;  // the last one that was sent was ours
    TimePoint ours_ = never;
    LamportTime newest_ = 0;
    std::optional<TimePoint> due_;
};

// What a beacon may say of the next one.
inline constexpr Duration min_beacon_interval = std::chrono::milliseconds(100);
inline constexpr Duration max_beacon_interval = std::chrono::hours(1);

}  // namespace muster::cluster
