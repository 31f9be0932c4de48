// A node's statistics, and the functions that read them from its two membership layers. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/cluster/membership/events.h"
#include "swim/base/connectivity.h"
#include "swim/probe_counts.h"
#include "swim/repair_status.h"
#include "swim/wire/message_counts.h"
#include "swim/wire/packet.h"

namespace muster {

namespace cluster {
class Cluster;
}
namespace swim {
class MemberTable;
class Swim;
}  // namespace swim

struct NodeStats {
    std::size_t members = 0, alive = 0, suspect = 0, leaving = 0, left = 0, failed = 0;
    unsigned health = 0;  // Lifeguard awareness score; 0 is healthy
    std::uint64_t member_time = 0, event_time = 0, query_time = 0;
    std::size_t intent_queue = 0, event_queue = 0, query_queue = 0, member_queue = 0;
    std::uint64_t rejected[swim::reject_reason_count] = {};
    std::uint64_t stalls = 0, packets_in = 0, packets_out = 0, bytes_in = 0, bytes_out = 0;
    swim::ProbeCounts probes;
    swim::RepairStatus repair;
    swim::Connectivity connectivity = swim::Connectivity::Connected;
    unsigned slowdown = 1;  // see swim::Slowdown
    std::uint64_t sweeps = 0;
    swim::MessageCounts messages_in, messages_out;
    // The push/pull counts exclude joins, rejoins and reconnects.
    std::uint64_t refutations = 0, push_pulls = 0, push_pulls_failed = 0;
    std::uint64_t accusations = 0;  // see swim::AccusationCounter
    // The number of member events, indexed by MemberEvent::Kind.
    std::uint64_t changes[member_event_kinds] = {};
    // `returned` counts joins of members that had failed. `flapped` counts those within 15 minutes
    // of the member's previous return. `failures_refuted` counts failed members that came back
    // without a restart and stayed.
    std::uint64_t returned = 0, flapped = 0, failures_refuted = 0;
    // `missed_events` counts user events that arrived too late to be delivered.
    std::uint64_t coordinate_resets = 0, missed_events = 0;
    // When the next beacon is expected (agent/core/cluster/queries/beacon.h). It is nullopt if no
    // beacon has been received yet or there is no other member.
    std::optional<TimePoint> beacon_due;
    // The number of known members that are missing (see MissingMembers). It is at most the larger
    // of `failed` and the most members on the reconnect list that failed within one day.
    std::size_t absent = 0;
};

// Counts the paths by which members have acked this node's probes in the last ten minutes.
struct ProbePaths {
    std::size_t others = 0;  // other members that SWIM considers live
    std::size_t responded = 0;
    // Of the members that responded, those with no direct UDP ack in the minute before their last
    // ack, which came over TCP.
    std::size_t streamed = 0;
    // Live members, sorted by name (see swim::DirectPath).
    std::vector<Bytes> cut = {};
    std::vector<Bytes> slow = {};
};

// Fills in what these layers count. Node::stats() adds the rest.
NodeStats membership_stats(TimePoint now, const swim::Swim& swim, const cluster::Cluster& cluster);
ProbePaths count_probe_paths(TimePoint now, const swim::Swim& swim);
// Returns the live members, sorted, that are suspected or did not ack their last probe directly. It
// returns none in a large cluster, where all members would test the instances of each suspect.
std::vector<Bytes> find_unconfirmed_members(const swim::MemberTable& table);
// See Node::view_fingerprint().
std::uint64_t hash_alive_members(const cluster::Cluster& cluster);

}  // namespace muster
