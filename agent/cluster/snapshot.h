// The cluster layer's state that survives a restart: the clocks and the members as last reported.
// See agent/node/snapshot.h for how it is used.
#pragma once

#include <cstdint>

#include "agent/cluster/lamport.h"
#include "agent/cluster/status.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/time.h"
#include "swim/wire/message.h"

namespace muster::cluster {

// The last used time of each clock. After a restart, events and queries up to these times are
// ignored (docs/protocol/serf.md section 12). So `event` stays below the time of any event that is
// still waiting for delivery.
struct Clocks {
    LamportTime member = 0;
    LamportTime event = 0;
    LamportTime query = 0;
    bool operator==(const Clocks&) const = default;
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
