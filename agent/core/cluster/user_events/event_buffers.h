// EventBuffers deduplicates user events and queries, so that each is delivered and rebroadcast once
// (docs/protocol/serf.md sections 7.2, 7.3 and 8.2).
//
// Events and queries each have a Lamport clock and a LamportBuffer. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/messaging.h"
#include "agent/core/cluster/user_events/lamport_buffer.h"
#include "agent/core/cluster/user_events/seen_events.h"
#include "agent/core/cluster/wire/messages.h"
#include "agent/core/cluster/wire/query_messages.h"
#include "swim/base/bytes.h"

namespace muster::cluster {

// Two events with the same Lamport time and an equal key are duplicates.
struct EventKey {
    Bytes name;
    Bytes payload;
    bool operator==(const EventKey&) const = default;
};

// How a node that has withheld its events continues (docs/internals/events.md, "A new identity").
enum class EventStart : std::uint8_t {
    Continue,  // it has stayed in its cluster, so its clock is the cluster's
    CatchUp,   // it takes a peer's clock, and delivers the earlier events that it has not seen
    Skip,      // it takes a peer's clock, and ignores all earlier events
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
    // Restores the state of the previous run. The events in `saved` and `delivered` are duplicates
    // from now on. See agent/core/cluster/snapshot.h.
    void restore(const Clocks& clocks, const std::optional<SavedEvents>& saved,
                 const std::vector<IncomingEvent>& delivered);
    SavedEvents save() const { return seen_.save(event_clock_.time()); }
    // Ignores events before `ltime`, because they predate the local join.
    void ignore_events_before(LamportTime ltime);
    // Copies the clocks and the buffered events into `state`. The views are valid until the next
    // non-const call.
    void fill(PushPull& state, bool is_reply) const;

    // ---- former events: those that the node got under an earlier identity ----

    // Makes restore() leave these events out of `delivered`. With `all`, it buffers none of the
    // others either, and they become former events too. Call it before restore().
    void set_former_events(std::vector<EventDigest> digests, bool all);
    // Returns the former events that the next restore() may be given.
    const std::vector<EventDigest>& former_events() const { return former_; }
    // Leaves the events and their clock out of push/pulls, because they may be another cluster's.
    // Until release_events(), replies still have them: the node has only its former keys, so a peer
    // that reaches it is normally of its former cluster. A request may go out under a new key.
    void withhold_events() { withheld_.emplace(); }
    bool withholds_events() const { return withheld_.has_value(); }
    // Ends that: at once with EventStart::Continue, and otherwise at the next peer's clock.
    // REQUIRES: withholds_events()
    void release_events(EventStart start);

    LamportTime event_time() const { return event_clock_.time(); }
    LamportTime query_time() const { return query_clock_.time(); }
    // Returns the query time to save in the snapshot. Beacons do not advance it, because each would
    // then cause a disk write on every host.
    LamportTime persistent_query_time() const { return persistent_query_time_; }
    LamportTime min_event_time() const { return events_.minimum(); }
    // Returns a number that changes when an event is accepted or the event clock advances.
    std::uint64_t revision() const { return accepted_events_ + event_clock_.time(); }
    // See SeenEvents.
    bool has_missed_events() const { return seen_.has_missed(); }
    std::uint64_t take_missed_events() { return seen_.take_missed(); }

private:
    struct Size {
        std::size_t operator()(const EventKey& event) const {
            return sizeof event + event.name.size() + event.payload.size();
        }
    };
    using Events = LamportBuffer<EventKey, Size>;
    using Queries = LamportBuffer<std::uint32_t>;

    // Witnesses the event's time. Returns true if the event is new and was buffered.
    bool record_event(LamportTime ltime, BytesView name, BytesView payload);
    // Replaces the event clock with a peer's, which may be lower, and empties the event buffer.
    void restart_events_at(LamportTime clock);

    LamportClock event_clock_;
    LamportClock query_clock_;
    LamportTime persistent_query_time_ = 1;  // the clock's initial value
    std::uint64_t accepted_events_ = 0;
    SeenEvents seen_;
    Events events_;
    Queries queries_;
    std::vector<EventDigest> former_;
    bool are_all_former_ = false;
    std::optional<std::vector<EventDigest>> withheld_;  // the events since withhold_events()
    std::optional<EventStart> awaited_start_;           // set only together with `withheld_`
};

// Witnesses a clock value from a push/pull. The sender has not used that value yet, so `clock`
// advances to it but not past it. If `joining` is true, the value comes from the cluster being
// joined and is accepted without the is_credible() check.
void witness_unused(LamportClock& clock, LamportTime time, bool joining);

}  // namespace muster::cluster
