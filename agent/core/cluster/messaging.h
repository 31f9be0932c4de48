// Value types for user events, queries and cluster-wide key operations (docs/protocol/serf.md
// sections 7 to 9). The encoding is in agent/core/cluster/wire/query_messages.h and the logic in
// agent/core/cluster/cluster.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/cluster/lamport.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/time.h"

namespace muster::cluster {

// ---- user events ----

// A user event to deliver locally, after deduplication. This includes the local node's own events.
struct IncomingEvent {
    LamportTime ltime = 0;
    Bytes name;
    Bytes payload;
    bool coalesce = false;  // the sender allows coalescing
};

// ---- queries ----

// A client's request to start a query.
struct QueryRequest {
    Bytes name;
    Bytes payload;
    std::vector<Bytes> filter_nodes;                   // empty matches all nodes
    std::vector<std::pair<Bytes, Bytes>> filter_tags;  // tag name, unanchored RE2 expression
    std::uint8_t relay_factor = 0;                     // relayed copies of each response
    bool wants_acks = false;
    Duration timeout{};  // zero selects default_query_timeout()
    // Ends the query once every selected member has responded or declined, and reports the others.
    bool wants_outcomes = false;
    bool wants_all_hooks = false;  // see IncomingQuery
};

// Identifies an IncomingQuery until its deadline. Handles are never reused.
using QueryHandle = std::uint64_t;

// A query whose filters match this agent. Serf's internal queries ("_serf_*") are not included.
struct IncomingQuery {
    QueryHandle handle = 0;
    LamportTime ltime = 0;
    Bytes name;
    Bytes payload;
    Bytes source;  // the querier's name; empty from old Serf releases
    TimePoint deadline;
    Endpoint from = {};  // sender of the first copy received; unspecified for a local query
    bool wants_all_hooks = false;  // respond only once every hook for the query has succeeded
};

inline constexpr std::size_t max_outcome_detail = 200;  // bytes; the rest is cut off

// Why a member sent no response to a query.
struct QueryOutcome {
    // The numbers up to Timeout are sent. Of the outcomes of several hooks, the greatest is
    // reported.
    enum class Kind : std::uint8_t { NoHook, Skipped, NoOutput, TooLarge, Failed, Timeout, Down };
    Kind kind = Kind::NoHook;
    std::string detail = {};  // for people
    bool is_final = true;     // false if a hook or a client of that member may still respond
    bool is_running = false;  // a hook is still running; the kind is then Timeout
};
const char* to_string(QueryOutcome::Kind kind);  // "no-hook", "too-large", ...

// Progress of an outgoing query. There is at most one Ack and one Response per member. A single
// Done follows, at the deadline at the latest.
struct QueryReply {
    std::uint64_t request = 0;
    enum class Kind : std::uint8_t { Ack, Response, Done };
    Kind kind = Kind::Done;
    Bytes from;                                     // empty for Done
    Bytes payload;                                  // Response only
    std::map<Bytes, QueryOutcome> unanswered = {};  // by member; Done with wants_outcomes only
};

// ---- keys ----

enum class KeyAction : std::uint8_t { Install, Use, Remove, List };

// A request to change or list this agent's keyring. The keyring belongs to the I/O layer, which
// performs the action and passes a KeyResult back to the node.
struct KeyRequest {
    QueryHandle handle = 0;
    KeyAction action = KeyAction::List;
    Bytes key;  // raw bytes; empty for List
};
struct KeyResult {
    bool ok = false;
    std::string message;            // error or informational text
    std::vector<std::string> keys;  // List: base64, primary key first
};

// The outcome of a key operation across the cluster (docs/protocol/serf.md section 9.4).
struct KeyReport {
    std::uint64_t request = 0;
    std::string error;  // empty if every live member responded with success
    std::size_t members = 0, responses = 0, errors = 0;
    std::map<Bytes, std::string> messages;                // member -> error or information
    std::map<std::string, std::size_t> keys;              // List: base64 key -> member count
    std::map<std::string, std::size_t> primary_keys;      // List: the same, as primary key
    std::map<Bytes, std::vector<std::string>> key_lists;  // List: member -> keys, primary first
    std::vector<Bytes> silent;                            // live members that did not respond
    std::vector<Bytes> gone;  // failed and reaped, but still on the reconnect list
};

}  // namespace muster::cluster
