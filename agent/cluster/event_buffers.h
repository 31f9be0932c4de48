// EventBuffers deduplicates user events and queries, so that each is delivered and rebroadcast once
// (docs/protocol/serf.md sections 7.2, 7.3 and 8.2).
//
// Events and queries each have a Lamport clock and a LamportBuffer. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "agent/cluster/lamport.h"
#include "agent/cluster/lamport_buffer.h"
#include "agent/cluster/messaging.h"
#include "agent/cluster/wire/messages.h"
#include "agent/cluster/wire/query_messages.h"
#include "swim/base/bytes.h"

namespace muster::cluster {

// Two events with the same Lamport time and an equal key are duplicates.
struct EventKey {
    Bytes name;
    Bytes payload;
    bool operator==(const EventKey&) const = default;
};

class EventBuffers {
public:
    // The arguments are the number of Lamport times that each buffer covers.
    // REQUIRES: both >= 1
    EventBuffers(std::size_t event_buffer, std::size_t query_buffer);

    // These witness the message's time and return true if the message is new.
    bool receive(const UserEvent& event);
    bool receive(const Query& query);

    // Witnesses the event and query clocks of a push/pull. See witness_unused().
    void witness(LamportTime events, LamportTime queries, bool joining);
    // Records the events of a push/pull and appends the new ones to `new_events`. They must not be
    // rebroadcast.
    void merge(const PushPull& state, std::vector<IncomingEvent>& new_events);
    // Restores the last used times of the previous run. Messages up to those times are ignored from
    // now on, as are the later events in `delivered`.
    void restore(LamportTime events, LamportTime queries,
                 const std::vector<IncomingEvent>& delivered);
    // Ignores events before `ltime`, because they predate the local join.
    void ignore_events_before(LamportTime ltime);
    // Copies the clocks and the buffered events into `state`. The views are valid until the next
    // non-const call.
    void fill(PushPull& state) const;

    LamportTime event_time() const { return event_clock_.time(); }
    LamportTime query_time() const { return query_clock_.time(); }
    // Returns the query time to save in the snapshot. Beacons do not advance it, because each would
    // then cause a disk write on every host.
    LamportTime persistent_query_time() const { return persistent_query_time_; }
    LamportTime min_event_time() const { return events_.minimum(); }
    // Returns the number of events that were never delivered because they arrived too late for the
    // buffer.
    std::uint64_t missed_events() const { return missed_events_; }

private:
    struct Size {
        std::size_t operator()(const EventKey& event) const {
            return sizeof event + event.name.size() + event.payload.size();
        }
    };
    using Events = LamportBuffer<EventKey, Size>;
    using Queries = LamportBuffer<std::uint32_t>;

    // Records that an event with this time was received. Returns true if it is the first.
    bool mark_seen(LamportTime ltime);
    Events::Verdict record_event(LamportTime ltime, BytesView name, BytesView payload);

    LamportClock event_clock_;
    LamportClock query_clock_;
    LamportTime persistent_query_time_ = 1;  // the clock's initial value
    std::uint64_t missed_events_ = 0;
    // Records which event times were seen, over a longer range than `events_`. Each entry holds the
    // lap (time / size) in which it was last set. This keeps late duplicates from counting as
    // missed events.
    std::array<std::uint8_t, 4096> laps_{};
    Events events_;
    Queries queries_;
};

// Witnesses a clock value from a push/pull. The sender has not used that value yet, so `clock`
// advances to it but not past it. If `joining` is true, the value comes from the cluster being
// joined and is accepted without the is_credible() check.
void witness_unused(LamportClock& clock, LamportTime time, bool joining);

}  // namespace muster::cluster
