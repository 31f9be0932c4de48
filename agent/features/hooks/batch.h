// Groups the deliveries of one batching window into hook calls. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "agent/features/history/change.h"
#include "swim/base/bytes.h"

namespace muster::hooks {

struct BatchItem {
    std::uint64_t seq = 0;
    history::Kind kind{};
    Bytes name;  // the member's or user event's name
    unsigned attempts = 0;
    Bytes details = {};  // see Delivery::details
};

// One hook call. Its events have the same kind, after any merging, and the same attempt count.
struct BatchedCall {
    history::Kind kind{};
    unsigned attempts = 0;
    std::vector<BatchItem> items;  // in sequence order
};

// The most changes in one call. A failed call must fit among the dead letters, and the circuit
// breaker must stop a failing hook before they fill up.
inline constexpr std::size_t max_batch_size = 200;

// Groups all items into as few calls as possible while keeping the order for each name, and for
// each member address. An item joins the first call of its kind that has room and keeps that order.
std::vector<BatchedCall> batch_in_order(const std::vector<BatchItem>& items);

// Reduces one member's items to those that determine their net change (net_change.h): the first,
// the deciding one and the last. Appends the sequence numbers of the others to `skipped`, and
// returns the kind of the merged event. REQUIRES: `items` is not empty.
history::Kind keep_net_change(std::vector<BatchItem>& items, std::vector<std::uint64_t>& skipped);

// The last merged event of each member that a Serf handler was given.
struct LastDelivered {
    history::Kind kind{};
    Bytes details;
};
using LastDeliveredMap = std::map<Bytes, LastDelivered>;

// Coalesces member events for a Serf handler. Returns one call per kind, in which each member has
// the items of keep_net_change(). Serf keeps only the last event (docs/protocol/serf.md section
// 7.4), which loses a join that is followed by an update.
//
// A member is left out if it changed state and then returned to the kind, address and tags last
// delivered. A repeat with no other kind in between is delivered, because a hook that only handles
// failures never sees the recoveries.
//
// Updates `last_delivered`. Appends the sequence numbers of dropped items to `skipped`.
std::vector<BatchedCall> coalesce_like_serf(const std::vector<BatchItem>& items,
                                            LastDeliveredMap& last_delivered,
                                            std::vector<std::uint64_t>& skipped);

}  // namespace muster::hooks
