// Aggregates the responses to cluster-wide key operations (docs/protocol/serf.md section 9.4).
//
// A round is one key query and produces one KeyReport. It ends when every member that was alive at
// the start has responded, or when the query times out. Serf only counts the responses, so there a
// response from a leaving member can hide a missing one.
//
// Key operations are idempotent, so a round repeats its query to the members that have not
// responded. Each retry has the next id, because a member whose response was lost would discard the
// same id as a duplicate. Pure.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/membership/members.h"
#include "agent/core/cluster/messaging.h"
#include "agent/core/cluster/output.h"
#include "agent/core/cluster/wire/query_messages.h"
#include "swim/base/bytes.h"
#include "swim/base/request.h"
#include "swim/base/result.h"

namespace muster::cluster {

const char* query_name(KeyAction action);                   // "_serf_install-key", ...
std::optional<KeyAction> key_action(BytesView query_name);  // nullopt if not a key query

// Returns an error if `key` is invalid for `action`. The error for a wrong size uses Serf's
// wording.
Result<void> validate_key(KeyAction action, BytesView key);

inline constexpr std::uint32_t max_key_retries = 6;

class KeyRounds {
public:
    // Starts a round. `alive` lists the live members, including the local node.
    void add(LamportTime ltime, RequestId request, const std::vector<Bytes>& alive);
    // Schedules the retries of an added round. Gossip gets the first quarter of the timeout.
    void schedule_retries(TimePoint now, const Query& query);
    // Sends the retries that are due, directly to each member.
    void tick(TimePoint now, const Members& members, Output& out);
    TimePoint next_deadline() const;
    // Records a member's first response to the query with time `ltime`. Returns true if the round
    // is complete.
    bool add_response(LamportTime ltime, BytesView from, BytesView payload);
    // Ends the round and returns its report.
    // REQUIRES: the round was added and is not finished.
    KeyReport finish(LamportTime ltime);

private:
    struct Round {
        KeyReport report;
        std::set<Bytes, std::less<>> silent;
        std::map<TimePoint, Bytes> retries;  // the messages, by when they are due
        Bytes source;                        // the local node, which needs no retry
    };
    std::map<LamportTime, Round> rounds_;
};

// Encodes the local response to a key query. If it is too large, truncates the key list and notes
// that in the message, or else truncates the message. `fits` returns whether a response with a
// given payload is within the size limit of `limit` bytes.
Bytes fit_key_response(KeyResult result, bool list, std::size_t limit,
                       const std::function<bool(BytesView)>& fits);

}  // namespace muster::cluster
