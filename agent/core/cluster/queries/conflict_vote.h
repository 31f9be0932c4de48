// ConflictVote decides whether this node keeps its name when another host claims it. Each member
// votes with the address that it has for the name (docs/protocol/serf.md section 9.3). Pure.
//
// It differs from Serf in three ways:
// - A node that gets no responses keeps its name. Otherwise two isolated hosts with the same name
//   would both exit.
// - A record with status Failed or Left is not counted. It describes a previous run of this node,
//   possibly at another address.
// - The other host is pinged. If it does not ack, this node is probably its replacement, and waits
//   for the members to declare it dead.
#pragma once

#include <cstddef>

#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"

namespace muster::cluster {

// A node exits after losing this many votes in a row to a host that does not ack. The votes take
// longer than detecting a crash, so that host is alive and only unreachable from here.
inline constexpr unsigned max_lost_votes = 20;

struct ConflictVote {
    Endpoint ours;              // the advertised address when the vote began
    Endpoint other;             // the other host's address
    std::size_t responses = 0;  // votes, including from members that do not know the name
    std::size_t matching = 0;   // votes for `ours`
    bool other_acked = false;

    // Counts one member's response. A malformed response is ignored.
    void add_response(BytesView payload);
    // Returns true if there are votes and `ours` has no strict majority.
    bool lost() const;
};

}  // namespace muster::cluster
