// A beacon is a query without responses that one agent broadcasts periodically. It lets every agent
// measure its gossip lag (docs/internals/detection.md, "Measuring agreement").
//
// The sender is not elected. An eligible agent starts sending when it has received no other agent's
// beacon for a while, so another takes over if the sender disappears. That timeout differs between
// agents because it depends on a hash of the name.
//
// A beacon counts only when it arrives from the network. This also applies to the sender, which
// gets its own beacons back through gossip, so an isolated sender receives none. Each beacon states
// the interval to the next, so no clocks are compared across hosts. Pure.
#pragma once

#include <optional>

#include "agent/core/cluster/lamport.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::cluster {

class Beacon {
public:
    // `interval` is how often this agent sends beacons. If it is zero, the agent never sends.
    Beacon(Bytes name, Duration interval);

    // Starts the takeover timeout.
    void start(TimePoint now);
    // Records a beacon from the network. `source` will send the next one after `interval`.
    // Duplicates and older beacons are ignored.
    void receive(TimePoint now, LamportTime ltime, BytesView source, Duration interval);
    // Returns true if this agent should send a beacon now.
    [[nodiscard]] bool tick(TimePoint now);
    TimePoint next_deadline() const { return next_send_; }
    Duration interval() const { return interval_; }

    // Returns when the next beacon is expected, or nullopt if none was ever received.
    const std::optional<TimePoint>& due() const { return due_; }

private:
    // Returns 2.25 to 2.75 intervals, depending on the local name. A single lost beacon therefore
    // does not cause a takeover.
    Duration takeover_timeout(Duration interval) const;

    Bytes name_;
    Duration interval_;
    bool is_sender_ = false;  // this agent is the current sender
    TimePoint next_send_ = never;
    LamportTime newest_ = 0;
    std::optional<TimePoint> due_;
};

// The interval in a received beacon is clamped to this range.
inline constexpr Duration min_beacon_interval = std::chrono::milliseconds(100);
inline constexpr Duration max_beacon_interval = std::chrono::hours(1);

}  // namespace muster::cluster
