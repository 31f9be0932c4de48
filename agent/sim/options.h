// The simulator's configuration, and small value types of its interface.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "agent/core/node/node.h"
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
    Duration snapshot_interval = std::chrono::milliseconds(500);  // see Host::persist()
    bool keep_text = false;   // record the transcript as text too
    bool keep_events = true;  // record each node's output in its Host
};

// The configuration of one run of `musterd rehearse`.
struct Rehearsal {
    NodeConfig node;  // for every member; the simulator sets name, address, seeds and RNG seed
    Bytes label;
    swim::Keyring keyring;  // empty disables encryption
    swim::Verify verify;
    Link link;
    std::size_t nodes = 0;   // at least min_nodes
    std::size_t voters = 0;  // the first N members are voters; 0 disables elections
    std::uint64_t seed = 1;
};

// A smaller cluster is no longer a cluster after it loses a member.
inline constexpr std::size_t min_nodes = 3;
inline constexpr std::size_t max_nodes = 2000;  // memory use is quadratic

// Receives progress messages with their simulated time.
using Progress = std::function<void(Duration at, const std::string& message)>;

// A datagram as it is handed to the network.
struct SentDatagram {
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
