// Output collects the effects that the cluster layer requests. The owner (agent/core/node/node.h)
// passes the broadcasts to SWIM's queue and dispatches the rest.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/cluster/membership/events.h"
#include "agent/core/cluster/messaging.h"
#include "agent/core/cluster/reconnect/reconnect_list.h"
#include "swim/base/bytes.h"
#include "swim/wire/packet.h"

namespace muster::cluster {

// Identifies a broadcast whose completion the cluster layer waits for.
using BroadcastId = std::uint64_t;
inline constexpr BroadcastId no_broadcast = 0;  // completion is not tracked

// Selects the broadcast queue. Free space in a packet is filled from the queues in this order.
enum class Tier : std::uint8_t { Intent, Query, Event };

// A message to gossip to all members, up to SWIM's transmit limit.
struct Broadcast {
    Tier tier = Tier::Intent;
    BroadcastId id = no_broadcast;  // if set, call Cluster::transmitted() on completion
    Bytes message;
    bool is_urgent = false;  // this node's own event or query, which may also be sent directly
};

// A message to send to one member as a single packet. Delivery is not guaranteed.
struct Direct {
    Endpoint to;
    Bytes message;
};

struct Output {
    std::vector<Broadcast> broadcasts;
    std::vector<Direct> directs;
    std::vector<MemberEvent> events;
    std::vector<NameConflict> conflicts;
    std::vector<IncomingEvent> user_events;
    std::uint64_t missed_events = 0;  // at least this many user events will never be delivered
    std::vector<IncomingQuery> queries;
    std::vector<QueryReply> replies;
    std::vector<KeyRequest> key_requests;
    std::vector<KeyReport> key_reports;
    std::vector<RequestDone> done;
    std::vector<Notice> notices;
    std::vector<swim::PacketError> rejected;  // rejected messages, to count and log
    std::vector<Bytes> sync_states;           // see PushPull::sync_state
    std::vector<Bytes> pruned;       // pruned while alive; replay the Join of any that still is
    std::vector<Bytes> rate_resets;  // reset SWIM's refutation rate for these members
    // Ping this member by name, and call Cluster::ping_acked() if it acks.
    std::optional<ReconnectAttempt> attempt;
    bool resolve_seeds = false;  // resolve the seeds and join them
    bool leave_wire = false;     // leave at the SWIM layer, then call Cluster::wire_left()
    bool left = false;           // the graceful leave is complete
    bool name_lost = false;      // the other members assign our name to another host

    // Resets all fields. Keeps the vectors' capacity, unless `events` has grown unusually large.
    void clear();
};

}  // namespace muster::cluster
