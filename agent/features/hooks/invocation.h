// Builds a hook's environment and input: Serf's variables and lines (docs/protocol/rpc.md section
// 13.2), plus muster's own. docs/muster-hooks.7 lists them. Pure.
//
// Data from the network never becomes an argument, a flag or a variable name. It appears only in
// variable values and in the input. Variable names are fixed, or derived from this member's tags.
// An environment cannot contain a zero byte, so values spell it as the four characters `\x00`. The
// input carries it unchanged.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/cluster/tags/tags.h"
#include "agent/features/history/change.h"
#include "agent/features/history/member_snapshot.h"
#include "agent/features/hooks/spec.h"
#include "swim/base/bytes.h"

namespace muster::hooks {

// One call of a hook, with changes of a single kind in order. Only batching yields more than one.
struct Call {
    std::vector<history::Change> changes;
    // The full member list, for `start` and `gap`. A gap with this list is reported as `resync`.
    std::optional<history::MemberSnapshot> members;
    unsigned attempt = 1;
    std::string journal_id;  // part of the idempotency key
};

// A query for the hook to answer.
struct QueryCall {
    Bytes name;
    Bytes payload;
    Bytes source;
    std::uint64_t ltime = 0;
    Duration time_left{};  // until the query's deadline
};

// The state of the agent that runs the hook.
struct Caller {
    Bytes name;
    cluster::Tags tags;
    std::optional<std::uint64_t> term;  // the known leader's term
    Bytes leader;                       // empty if no leader is known
    std::optional<bool> quorum;         // nullopt if no election is configured
    std::string api;                    // path of the API socket
};

// The environment and input of one hook process.
struct Invocation {
    // "NAME=VALUE" entries with unique names, added to the agent's own environment. The agent's
    // reserved variables are not inherited, because they may contain a cluster key.
    std::vector<std::string> environment;
    Bytes input;
    std::optional<Bytes> fd3_input;  // for file descriptor 3

    bool operator==(const Invocation&) const = default;
};

// Returns true for SERF_* and MUSTER_*, which only muster may set.
bool is_reserved(std::string_view variable);

// Returns "JOURNAL:HOOK:SEQ", which is stable across retries and restarts. SEQ is that of the last
// change, so a batch that has gained later changes gets a new key and is not mistaken for done.
// REQUIRES: `call` has at least one change.
std::string idempotency_key(const Call& call, const std::string& hook);

// REQUIRES: `call` has at least one change, and all have the same kind.
Invocation make_invocation(const Call& call, const Spec& spec, const Caller& caller);
// Uses Serf's input format and ignores spec.json.
Invocation make_invocation(const QueryCall& call, const Spec& spec, const Caller& caller);

// Returns the line that `muster history --format json` prints for `change`, without the newline.
std::string change_json(const history::Change& change);
// Returns a member as JSON, with those keys of `muster members --format json` that the history has.
std::string member_json(BytesView name, const history::MemberEntry& entry);

}  // namespace muster::hooks
