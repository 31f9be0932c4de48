// Options of the cluster layer: those from Serf (docs/protocol/serf.md section 13), and those for
// muster's own reconnect, join and hold rules (docs/internals/detection.md).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "swim/base/time.h"

namespace muster::cluster {

// Upper bound for user_event_size_limit. A user event must fit in one packet.
inline constexpr std::size_t user_event_size_ceiling = 9216;

// Upper bound for the duration of a hold (flap_damper.h).
inline constexpr Duration max_hold_time = std::chrono::minutes(10);

struct Config {
    Duration broadcast_timeout = std::chrono::seconds(5);  // at least 1 s
    // How long a leaving agent keeps responding after its leave has reached the transmit limit.
    // Serf waits one second.
    Duration leave_propagate_delay = std::chrono::milliseconds(200);
    Duration reap_interval = std::chrono::seconds(15);
    Duration recent_intent_timeout = std::chrono::minutes(5);
    Duration reconnect_timeout = std::chrono::hours(24);  // how long failed members are listed
    Duration tombstone_timeout = std::chrono::hours(24);  // how long left members are listed
    // A member that stays in Leaving for this long without leaving becomes Alive again.
    Duration leaving_timeout = std::chrono::minutes(1);
    // How long to keep reconnecting to a failed member.
    Duration forget_after = std::chrono::hours(24 * 30);
    // Whether to reconnect to the saved members at startup even after a graceful leave.
    bool rejoin_after_leave = false;
    Duration retry_first = std::chrono::seconds(2);  // see reconnect_list.h
    Duration retry_max = std::chrono::hours(1);
    // The interval between seed lookups doubles from retry_first up to this value. It is then
    // multiplied by the number of live members and capped at retry_max.
    Duration seed_retry_max = std::chrono::seconds(30);
    std::size_t event_buffer = 512;
    std::size_t query_buffer = 512;
    std::size_t queue_max = 4096;

    // User events and queries (sections 7 and 8). Size limits apply to the encoded message, in
    // bytes.
    std::size_t user_event_size_limit = 512;                   // at most user_event_size_ceiling
    Duration user_coalesce_period = std::chrono::seconds(3);   // zero disables coalescing
    Duration user_quiescent_period = std::chrono::seconds(1);  // zero disables coalescing
    std::size_t query_size_limit = 1024;
    std::size_t query_response_size_limit = 1024;
    // Default query timeout = gossip_interval * query_timeout_mult * ceil(log10(members + 1)).
    unsigned query_timeout_mult = 16;
    Duration gossip_interval = std::chrono::milliseconds(200);  // copied from SWIM's config
    // Whether this agent may send beacons (agent/core/cluster/queries/beacon.h). Set on agents
    // where gossip lag is monitored.
    bool sends_beacons = false;
    Duration beacon_interval = std::chrono::seconds(30);  // zero disables sending
    // Exit if the other members assign our name to another host.
    bool name_conflict_resolution = true;
    bool hold_out = true;  // hold out flapping members (flap_damper.h); false behaves like Serf
    Duration hold_time = std::chrono::seconds(30);  // the shortest hold

    // The initial value of Members::index(). It lets the index keep rising across restarts.
    std::uint64_t first_index = 0;

    // Limits that bound memory under a flood of names. Serf has no such limits.
    std::size_t max_members = 65536;     // when full, the member that departed first is evicted
    std::size_t max_remembered = 16384;  // entries in the reconnect list
    std::size_t max_intents_size = 4U << 20U;  // approximate bytes of buffered intents
    std::size_t max_queries = 1024;  // applies separately to outgoing and incoming queries
};

}  // namespace muster::cluster
