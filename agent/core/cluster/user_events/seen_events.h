// SeenEvents remembers which user events this agent has received, and counts those that it never
// will. It stores digests, so it can cover more events than the event buffer, and fits in the
// snapshot.
//
// The event clock advances only when some member sends an event, so every Lamport time below it
// belongs to at least one event. A time that leaves the event buffer's window without an event
// therefore proves that one was missed. Several events can share a time, so the count is a lower
// bound. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>

#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/snapshot.h"
#include "swim/base/bytes.h"

namespace muster::cluster {

// The digest is stored in the snapshot, so it must not change between versions.
EventDigest digest_of(LamportTime ltime, BytesView name, BytesView payload);

class SeenEvents {
public:
    // `window` is the number of Lamport times that the event buffer covers.
    explicit SeenEvents(std::size_t window);

    // Records an event that fits in the event buffer. Returns false if it was already recorded.
    bool add(const EventDigest& event);
    // Records an event that the event buffer rejected. Counts it as missed, unless it may have been
    // received or counted before.
    void add_rejected(const EventDigest& event);
    // Moves the window so that it ends at `clock`, and counts the unused times that leave it.
    void advance(LamportTime clock);

    // Starts counting at `ltime`, unless counting has already started. Until then, the clock's
    // jumps are due to events that predate this agent.
    void start(LamportTime ltime);
    // Like start(), but also discards the count. Call when joining a cluster whose clock is
    // `ltime`.
    void skip_to(LamportTime ltime);

    bool has_missed() const { return missed_ > 0; }
    // Returns the number of events missed since the last call.
    std::uint64_t take_missed();

    // Returns the state for the snapshot. `clock` is the event clock's time.
    SavedEvents save(LamportTime clock) const;
    // Restores the events up to the time `delivered`. The previous run may have received later ones
    // without delivering them.
    void restore(const SavedEvents& saved, LamportTime delivered);

private:
    bool has_event_at(LamportTime ltime) const;
    void raise_floor(LamportTime ltime);

    std::size_t window_;
    std::size_t capacity_;
    std::set<EventDigest> events_;
    LamportTime floor_ = 1;    // `events_` has every event received with this time or a later one
    LamportTime horizon_ = 1;  // unused times below this have been counted; at least `floor_`
    bool started_ = false;
    std::uint64_t missed_ = 0;
};

}  // namespace muster::cluster
