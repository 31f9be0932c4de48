// The simulator's configuration, and small value types of its interface.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "agent/node/node.h"
#include "agent/sim/event_queue.h"
#include "agent/sim/network.h"
#include "swim/base/bytes.h"
#include "swim/wire/keyring.h"
#include "swim/wire/seal.h"

namespace muster::sim {

struct Options {
    std::uint64_t seed = 1;
    NodeConfig node;  // for every host; World sets the name, address and RNG seed
    Link link;
    Bytes label;
    swim::Keyring keyring;  // for every host until set_keys(); empty disables encryption
    swim::Verify verify;    // for every host until set_verify()
    std::size_t socket_buffer = 208 * 1024;  // the Linux default; includes per-datagram overhead
    Duration resolver_delay = std::chrono::milliseconds(20);
    Duration wall_error = std::chrono::milliseconds(20);  // maximum error of a host's wall clock
    bool disks = false;  // a restarted process restores its snapshot
    Duration keeps_every = std::chrono::milliseconds(500);  // see Host::persist()
    bool keep_text = false;                                 // record the transcript as text too
    bool keep_events = true;                                // record each node's output in its Host
};

// A datagram as it is handed to the network.
struct Passage {
    TimePoint at;
    HostId from = 0;
    std::optional<HostId> to;  // nullopt if no host owns the address
    BytesView packet;          // as produced by the node
    BytesView datagram;        // sealed, as on the wire
};

// One member's view of another.
struct Seen {
    cluster::Status status = cluster::Status::None;
    bool suspect = false;
    std::uint32_t incarnation = 0;
    Endpoint endpoint;
};

}  // namespace muster::sim
