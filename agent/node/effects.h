// Everything that a node wants done: the one answer of each of its inputs.
//
// The agent performs it, the simulator delivers it; neither decides anything. The buffers belong to
// the node: give them back with Node::recycle() when done.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/cluster/events.h"
#include "agent/cluster/messaging.h"
#include "agent/cluster/status.h"
#include "agent/election/event.h"
#include "agent/election/request.h"
#include "agent/ring/change.h"
#include "swim/base/notice.h"
#include "swim/output.h"

namespace muster {

struct [[nodiscard]] Effects {
    swim::Output wire;  // datagrams, opens, replies; its other lists were consumed by the node
    std::vector<MemberEvent> events;
    std::vector<NameConflict> conflicts;
    std::vector<cluster::HeardEvent> user_events;   // for programs and hooks
    std::vector<cluster::HeardQuery> queries;       // that they may answer: Node::respond()
    std::vector<cluster::QueryAnswer> answers;      // to queries of ours
    std::vector<cluster::KeyRequest> key_requests;  // do them, then Node::key_answer()
    std::vector<cluster::KeyReport> key_reports;    // ends of Node::keys()
    std::vector<ring::Adoption> adoptions;          // what our rings use from now on
    // For the election's file; then Node::stored(), or store_failed(). At most one is ever running.
    std::optional<election::Write> election_write;
    std::vector<election::Event> leadership;           // for programs and hooks
    std::vector<election::Answer> leadership_answers;  // ends of Node::lead()
    std::vector<RequestDone> done;
    std::vector<Notice> notices;
    bool resolve_seeds =
        false;  // look the configured seeds up and hand them in with Node::seeds_resolved()
    bool remember = false;   // Node::remember() has something to keep
    bool left = false;       // the graceful leave is complete: the process may end
    bool name_lost = false;  // the majority holds our name to be another host's: end, without leave

    void clear();
};

}  // namespace muster
