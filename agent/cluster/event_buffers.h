// User events and queries that go round: what is news is remembered, to be told and passed on once
// (docs/protocol/serf.md sections 7.2, 7.3 and 8.2).
//
// Each kind has its Lamport clock and its ring of what was heard recently. Pure.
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

// What makes two events one.
struct Happened {
    Bytes name;
    Bytes payload;
    bool operator==(const Happened&) const = default;
};

class Rumours {
public:
    // How many Lamport times are remembered, of each kind. REQUIRES: both >= 1
    Rumours(std::size_t event_buffer, std::size_t query_buffer);

    // Each witnesses the time first. True if it is news.
    bool hear(const UserEvent& event);
    bool hear(const Query& query);

    // Clocks of a push/pull, which have not been used in a message yet. `joining`: of the cluster
    // that we come into, and so believed.
    void witness(LamportTime events, LamportTime queries, bool joining);
    // The events of a push/pull: never passed on. Appends those that are news.
    void merge(const PushPull& state, std::vector<HeardEvent>& news);
    // The times that an earlier life of ours has used up: nothing of then is news again, nor are
    // the later events that it was told of.
    void restore(LamportTime events, LamportTime queries, const std::vector<HeardEvent>& told);
    // Events before that time are not wanted: they happened before we joined.
    void ignore_events_before(LamportTime ltime);
    // Fills in the clocks and the remembered events. The views live as long as this is not changed.
    void fill(PushPull& state) const;

    LamportTime event_time() const { return event_clock_.time(); }
    LamportTime query_time() const { return query_clock_.time(); }
    // As is worth remembering over a restart: beacons do not count, or each would be a write to the
    // disk of every host.
    LamportTime lasting_query_time() const { return lasting_query_time_; }
    LamportTime min_event_time() const { return events_.minimum(); }
    // Events that came when too many others had followed, and were never told here.
    std::uint64_t missed_events() const { return missed_events_; }

private:
    struct Size {
        std::size_t operator()(const Happened& event) const {
            return sizeof event + event.name.size() + event.payload.size();
        }
    };
    using Events = RecentRing<Happened, Size>;
    using Queries = RecentRing<std::uint32_t>;

    // An event of that time was heard. True if none was before.
    bool mark(LamportTime ltime);
    Events::Verdict remember(LamportTime ltime, BytesView name, BytesView payload);

    LamportClock event_clock_;
    LamportClock query_clock_;
    LamportTime lasting_query_time_ = 1;  // as the clock begins
    std::uint64_t missed_events_ = 0;
    // For times longer past than events are remembered, whether one of then was heard: the lap in
    // which its place was taken last. Copies come late without harm.
    std::array<std::uint8_t, 4096> laps_{};
    Events events_;
    Queries queries_;
};

// A push/pull's clock has not been used in a message yet. `joining`: see Rumours::witness().
void witness_unused(LamportClock& clock, LamportTime time, bool joining);

}  // namespace muster::cluster
