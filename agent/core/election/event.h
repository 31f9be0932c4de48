// Values that the election passes to other layers: writes of its file, and leadership events. They
// are separate from Election so that those layers need not include it.
#pragma once

#include <cstddef>
#include <cstdint>

#include "agent/core/election/annex.h"
#include "agent/core/election/ids.h"
#include "swim/base/bytes.h"

namespace muster::election {

// A request to write `slot` synchronously to both slots of the file, one after the other. The
// caller then reports `ticket` to the election. A write that has failed is repeated unchanged, and
// the caller should resume it at the step that failed.
struct Write {
    std::uint64_t ticket = 0;
    std::size_t first = 0;  // the slot to write first: 0 or 1
    Bytes slot;
    // If set, this must be in the given slot of the annex file before `slot` is written, and is
    // copied to the other slot afterwards.
    AnnexPtr annex = {};
    std::size_t annex_slot = 0;
    // If set, `slot` is all zeros and erases the state. Keep a copy of both files first.
    bool sets_aside = false;
};

struct Event {
    enum class Kind : std::uint8_t {
        LeaderAcquired,  // this node has become the leader
        LeaderLost,      // this node has stopped being the leader
        NewLeader,       // a term that had no known leader now has one
        QuorumLost,      // this node reaches fewer than a majority of the voters
        QuorumRegained,
    };
    Kind kind;
    ClusterId cluster = no_cluster;
    Term term = 0;
    Bytes leader;
};
const char* to_string(Event::Kind kind);  // "leader-acquired", ...

// Whether a fencing token is the newest. Only a leader with a valid lease returns Newest.
enum class TokenVerdict : std::uint8_t { Newest, Old, Unknown };

// Identifies a client that acts under this node's lease. The caller chooses the value.
using HolderId = std::uint64_t;

}  // namespace muster::election
