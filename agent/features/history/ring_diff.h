// RingDiff names the members that differ between two member sets of a ring. A ring's Change carries
// it in `others`, so it reaches the journal and API clients without a column of its own. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "agent/core/ring/change.h"
#include "swim/base/bytes.h"

namespace muster::history {

// Bounds the size of a journal row when many members join or fail at once.
inline constexpr std::size_t max_ring_diff_names = 8;

struct RingDiff {
    std::vector<Bytes> removed;
    std::vector<Bytes> added;
    std::vector<Bytes> updated;  // the weight or zone changed; draining sets the weight to 0
    std::uint64_t omitted = 0;   // members that differ but are not named

    bool operator==(const RingDiff&) const = default;
};

// Compares the two sets in linear time. Names at most max_ring_diff_names members, and prefers
// removed to added members, and added to updated members.
RingDiff ring_diff_of(const ring::Change& change);

// Returns the entries of Change::others: "-NAME" (removed), "+NAME" (added), "~NAME" (updated) and
// "#COUNT" (omitted). They are stored on disk.
std::vector<Bytes> encode_ring_diff(const RingDiff& diff);
// Ignores entries that this version does not know.
RingDiff decode_ring_diff(const std::vector<Bytes>& entries);

}  // namespace muster::history
