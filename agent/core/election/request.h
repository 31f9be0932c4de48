// Client requests about leadership, as passed to Node::leader_request(). Each gets exactly one
// Reply, at once or later.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "agent/core/election/event.h"
#include "agent/core/election/ids.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::election {

// Completes when Node::leader() is as current as this node can make it. That is immediate, or
// within leader_query_timeout if voters must be queried. Two round trips replace this timeout and
// the next if they are longer.
struct QueryLeader {};
inline constexpr Duration leader_query_timeout = std::chrono::milliseconds(200);

// Completes with a verdict within token_check_timeout.
struct CheckToken {
    Term token = 0;
};
inline constexpr Duration token_check_timeout = std::chrono::seconds(1);

// Begins or continues to act under this node's lease as `name`. Reply::lease_ms says for how
// long, counted from before the request was sent. Fails if this node is not the leader or is
// resigning. The holder must then stop what it started and send Released.
struct LeaseClaim {
    HolderId holder = 0;
    Bytes name;
    bool waits = false;     // the client is waiting to lead, so leadership may move here
    bool unfenced = false;  // also allow view mode, which gives no guarantees
    bool one_off = false;   // the client runs a job, so it is not a standby (standbys.h)
};
// Reports that everything the holder started has stopped. With `resign`, the leader also resigns if
// it has no other holder, and yields to other voters for `hold_off`. If none of them takes over,
// it leads again for the sake of locks and other commands, and keeps this name waiting.
struct Released {
    HolderId holder = 0;
    bool resign = false;
    Duration hold_off{};
};

// Leader only. Completes when the leader has resigned. Reply::term is the term that ended.
struct Resign {
    Bytes target;  // the voter to transfer to; empty for an ordinary election
    Duration hold_off{};
};

// Leader only. Completes when the change is committed.
struct ChangeVoters {
    enum class Action : std::uint8_t { Add, Remove, Replace, Target, Lease };
    Action action = Action::Add;
    Bytes name;                  // the voter to add (Add, Replace) or remove (Remove)
    Bytes old;                   // Replace: the voter to remove
    std::uint8_t target = 0;     // Target: 1 to max_voters
    std::uint32_t lease_ms = 0;  // Lease
};

// Leader only. On success the key is used up and the command may start.
struct UseOnce {
    Bytes key;
    std::uint64_t expiry = 0;  // Unix seconds; the key stays used until then
};

// Recovers the cluster with the named voters. Completes when all of them have agreed, or the
// attempt has failed.
struct Recover {
    std::vector<Bytes> names;
    bool accept_annex_loss = false;  // continue even if none of them has the newest annex
};

// Leaves the cluster and becomes a new voter with the id Reply::id. That voter does not vote for
// Reply::waits_ms.
struct Reset {
    bool force = false;
};

// Leader only. Moves the jobs and kept holds to the annex. Completes with the commit.
struct EnableAnnex {};

using Request = std::variant<QueryLeader, CheckToken, LeaseClaim, Released, Resign, ChangeVoters,
                             UseOnce, Recover, Reset, EnableAnnex>;

struct Reply {
    std::uint64_t request = 0;
    std::string error;  // empty on success
    ErrorCode code = ErrorCode::Other;
    bool not_leader = false;         // the error is that this node is not the leader
    Term term = 0;                   // the term that was held or resigned; 0 if unfenced
    ClusterId cluster = no_cluster;  // the cluster that this term belongs to
    std::uint32_t lease_ms = 0;      // LeaseClaim: the remaining time
    std::uint32_t full_ms = 0;       // LeaseClaim: the length of a full lease
    bool gives_up = false;           // LeaseClaim: this node is the leader, but is resigning
    bool held = false;               // LeaseClaim: another client holds that name
    bool stranded = false;  // LeaseClaim: another node leads, and the name is not held there
    bool key_used = false;  // UseOnce: the error is that the key was already used
    TokenVerdict verdict = TokenVerdict::Unknown;
    VoterId id = no_voter;
    std::uint32_t waits_ms = 0;
};

}  // namespace muster::election
