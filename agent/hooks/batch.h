// Groups the deliveries of one batching window into hook calls. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "agent/history/change.h"
#include "swim/base/bytes.h"

namespace muster::hooks {

struct BatchItem {
    std::uint64_t seq = 0;
    history::Kind kind{};
    Bytes name;  // the member's or user event's name
};

// One hook call. All its changes have the same kind.
struct BatchedCall {
    history::Kind kind{};
    std::vector<BatchItem> items;
};

// The most changes in one call. A failed call must fit among the dead letters, and the circuit
// breaker must stop a failing hook before they fill up.
inline constexpr std::size_t max_batch_size = 200;

// Groups all items into as few calls as possible while keeping the order for each name. An item
// joins the first call of its kind that has room and does not precede a call with the same name.
std::vector<BatchedCall> batch_in_order(const std::vector<BatchItem>& items);

// Coalesces member events as Serf does (docs/protocol/serf.md section 7.4), except that Serf's
// repeated updates are not reproduced. Returns one call per kind, in order of first appearance.
//
// Only each member's last event is kept. It is also dropped if the member changed state and then
// returned to the kind last delivered, unless it is an update. A repeat with no other kind in
// between is delivered, because a hook that only handles failures never sees the recoveries.
//
// Updates `last_delivered`, the kind last delivered per member. Appends the sequence numbers of
// dropped items to `skipped`.
std::vector<BatchedCall> coalesce_like_serf(const std::vector<BatchItem>& items,
                                            std::map<Bytes, history::Kind>& last_delivered,
                                            std::vector<std::uint64_t>& skipped);

}  // namespace muster::hooks
