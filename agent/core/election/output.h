// Output collects everything that Election wants its caller to do.
//
// The caller may send the messages at once. Election keeps a message that depends on a write until
// that write is reported as stored, so the caller cannot send one too early.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/core/election/event.h"
#include "agent/core/election/ids.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/notice.h"
#include "swim/base/request.h"

namespace muster::election {

// A user message for one member, to be sent as a datagram.
struct Outgoing {
    VoterId to = no_voter;
    Bytes to_name;
    std::optional<Endpoint> address;  // source of its last election message, if recent
    Bytes bytes;
};

// The user event muster:new-leader. It only prompts other nodes to query the voters.
struct Announcement {
    ClusterId cluster = no_cluster;
    Term term = 0;
    Bytes leader;
};

struct Output {
    std::vector<Outgoing> messages;
    std::optional<Write> write;  // at most one write runs at a time
    std::vector<Event> events;
    std::optional<Announcement> announce;
    std::vector<HolderId> release;  // holders that must stop, and then be reported as released()
    std::vector<RequestDone> done;
    std::vector<Notice> notices;
    std::vector<std::string> losses;  // of stored data; the operator must acknowledge each
    // Number of messages that were malformed, stale or meant for another voter.
    unsigned refused = 0;

    // Empties all fields, but keeps the vectors' capacity.
    void clear();
};

}  // namespace muster::election
