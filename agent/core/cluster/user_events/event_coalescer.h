// EventCoalescer briefly delays user events that allow coalescing, so that a burst with the same
// name is delivered as its latest event (docs/protocol/serf.md section 7.4).
//
// Coalescing affects only local delivery, not gossip. A batch is flushed `period` after its first
// event or `quiescent` after its last, whichever is earlier. For each name, only the events with
// the highest Lamport time are delivered. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "agent/core/cluster/messaging.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::cluster {

class EventCoalescer {
public:
    // Coalescing is disabled if either duration is zero.
    EventCoalescer(Duration period, Duration quiescent) : period_(period), quiescent_(quiescent) {}

    // These append the events that are due for delivery to `ready`. An event that does not allow
    // coalescing is appended immediately.
    void add(TimePoint now, IncomingEvent event, std::vector<IncomingEvent>& ready);
    void tick(TimePoint now, std::vector<IncomingEvent>& ready);
    TimePoint next_deadline() const;
    // Returns a lower bound for the times of the pending events, or max_lamport_time if there are
    // none.
    LamportTime earliest() const { return earliest_; }

private:
    void flush(std::vector<IncomingEvent>& ready);

    Duration period_;
    Duration quiescent_;
    // The pending events by name. All events under one name have the same time.
    std::map<Bytes, std::vector<IncomingEvent>, std::less<>> latest_;
    std::size_t pending_ = 0;  // number of events in latest_
    LamportTime earliest_ = max_lamport_time;
    TimePoint full_at_ = never;   // end of the batch's period
    TimePoint quiet_at_ = never;  // end of the quiescent period
};

}  // namespace muster::cluster
