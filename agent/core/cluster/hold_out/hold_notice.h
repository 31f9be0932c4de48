// A hold notice tells a member that the sender holds it out (docs/internals/detection.md, "Hold
// notices"). It is an internal query that is sent directly to the member and never rebroadcast
// (docs/protocol/serf.md section 8.7).
//
// Only a member's watchers send notices, and it counts only theirs. The watchers are a few live
// musterds that are chosen by rendezvous hashing, so agents with the same view choose the same
// ones. Pure.
#pragma once

#include <cstddef>
#include <optional>

#include "agent/core/cluster/hold_out/hold.h"
#include "agent/core/cluster/membership/members.h"
#include "agent/core/cluster/wire/query_messages.h"

namespace muster::cluster {

inline constexpr std::size_t max_watchers = 5;

struct HoldNotice {
    BytesView watcher;  // the sender
    BytesView member;
    HoldReason reason = HoldReason::Returned;
    Duration remaining{};  // zero withdraws the sender's previous notice
};

// Returns the query message. `from` is the sender's address.
Bytes encode_hold_notice(const HoldNotice& notice, const Endpoint& from);
// Returns nullopt if `query` is not a hold notice. The result points into `query`'s buffers.
std::optional<HoldNotice> decode_hold_notice(const Query& query);

// Returns true if the member is a musterd and is alive, even if it is held out.
bool is_live_musterd(const Member& member);
// Returns true if fewer than max_watchers live musterds rank before `candidate` as watchers of
// `member`. The candidate itself need not be live.
bool is_watcher(const Members& members, BytesView member, BytesView candidate);
// Returns how many watchers `member` has.
std::size_t count_watchers(const Members& members, BytesView member);

}  // namespace muster::cluster
