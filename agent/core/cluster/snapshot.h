// The cluster layer's state that survives a restart: the clocks and the members as last reported.
// See agent/core/node/snapshot.h for how it is used.
#pragma once

#include <compare>
#include <cstdint>
#include <vector>

#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/membership/status.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/time.h"
#include "swim/wire/message.h"

namespace muster::cluster {

// The last used time of each clock. After a restart, queries up to `query` are ignored
// (docs/protocol/serf.md section 12). Every received event up to `event` has been delivered, so it
// stays below the time of any event that is still waiting for delivery.
struct Clocks {
    LamportTime member = 0;
    LamportTime event = 0;
    LamportTime query = 0;
    bool operator==(const Clocks&) const = default;
};

// Identifies a user event.
struct EventDigest {
    LamportTime ltime = 0;
    std::uint64_t hash = 0;  // of the name and the payload
    // NOLINTNEXTLINE(modernize-use-nullptr): the defaulted operator compares with a literal 0
    auto operator<=>(const EventDigest&) const = default;
};

// The user events that the event buffer has received. With these, a restarted node can tell the
// events that it has not seen from duplicates. Without them it ignores all up to Clocks::event.
struct SavedEvents {
    LamportTime clock = 0;     // the event clock's next unused time
    LamportTime oldest = 0;    // earlier events are ignored
    LamportTime counted = 0;   // unused times below this have been counted; 0 before the first peer
    std::uint64_t missed = 0;  // missed events that have not been reported yet
    std::vector<EventDigest> digests;  // of all received events from `oldest` on
    bool operator==(const SavedEvents&) const = default;
};

struct SavedMember {
    Bytes name;
    Endpoint endpoint;
    Bytes meta;  // encoded tags
    swim::Versions versions;
    Status status = Status::None;
    LamportTime status_ltime = 0;
    std::uint32_t incarnation = 0;
    TimePoint since;  // when the status last changed, on the reading process's clock
    bool operator==(const SavedMember&) const = default;
};

}  // namespace muster::cluster
