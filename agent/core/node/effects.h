// Effects is the result of one input to a Node: everything that the node's owner must now do.
//
// The agent performs the effects and the simulator delivers them. Return the buffers with
// Node::recycle() afterwards.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/cluster/membership/events.h"
#include "agent/core/cluster/membership/status.h"
#include "agent/core/cluster/messaging.h"
#include "agent/core/election/event.h"
#include "agent/core/election/request.h"
#include "agent/core/node/features.h"
#include "agent/core/ring/change.h"
#include "swim/base/notice.h"
#include "swim/output.h"

namespace muster {

struct [[nodiscard]] Effects : FeatureEffects {
    swim::Output wire;  // only datagrams and streams; the node has consumed the other lists
    std::vector<MemberEvent> events;
    std::vector<NameConflict> conflicts;
    std::vector<cluster::IncomingEvent> user_events;  // for clients and hooks
    std::vector<cluster::IncomingQuery> queries;      // clients may answer with Node::respond()
    std::vector<cluster::QueryReply> query_replies;   // to this node's queries
    std::vector<cluster::KeyRequest> key_requests;    // then call Node::respond_to_key_query()
    std::vector<cluster::KeyReport> key_reports;      // outcomes of Node::keys()
    std::vector<ring::Change> ring_changes;           // changes that the rings have applied
    // Write this to the election's file, then call Node::stored() or Node::store_failed(). At most
    // one write is outstanding.
    std::optional<election::Write> election_write;
    std::vector<election::Event> leadership;      // for clients and hooks
    std::vector<election::Reply> leader_replies;  // replies to Node::leader_request()
    std::uint64_t missed_events = 0;  // at least this many user events will never be delivered
    std::vector<RequestDone> done;
    std::vector<Notice> notices;
    std::vector<std::string> losses;  // of the voters' stored data; report each to the operator
    bool resolve_seeds = false;       // resolve the seeds, then call Node::seeds_resolved()
    bool snapshot_dirty = false;      // Node::take_snapshot() has changes to save
    bool snapshot_can_wait = false;   // those changes are routine (see SnapshotTracker::can_wait())
    bool left = false;                // the graceful leave is complete, so the process may exit
    bool is_cloned = false;  // the node that wrote the snapshot still runs under its own name
    bool name_lost = false;  // a majority gives our name to another host; exit without leaving

    void clear();
};

}  // namespace muster
