// Computes which share of the keys moves between two rings, and between which members
// (docs/protocol/ring.md, "What a change moves").
//
// For two vnode rings the result is exact, because both point lists are traversed in full. If
// either ring uses rendezvous hashing, the result is the expected value for a uniform hash.
#pragma once

#include <cstdint>
#include <vector>

#include "agent/core/ring/ring.h"

namespace muster::ring {

struct Move {
    std::uint32_t from = no_rank;  // rank in the old ring; no_rank if that ring is empty
    std::uint32_t to = no_rank;    // rank in the new ring; no_rank if that ring is empty
    std::uint64_t share = 0;       // out of circle_size

    bool operator==(const Move&) const = default;
};

struct Difference {
    std::uint64_t moved = 0;  // the share that changes owner, out of circle_size
    bool exact = true;
    // One entry per (from, to) pair, sorted by descending share, then `from`, then `to`. If there
    // would be more entries than the limit, this is empty and `listed` is false.
    std::vector<Move> moves;
    bool listed = true;
};

inline constexpr std::size_t max_moves = 1U << 20;  // 16 MiB

Difference difference(const Ring& before, const Ring& after, std::size_t move_limit = max_moves);
// Returns Difference::moved without building the list of moves. Used for ring-changed events.
std::uint64_t moved_share(const Ring& before, const Ring& after);

}  // namespace muster::ring
