// The journal's retention and checkpoint policy. Pure.
//
// A checkpoint is written every max(1,000, members) changes. Reconstructing a past member list
// therefore reads one checkpoint and at most that many changes.
//
// When the journal exceeds its age or size limit, the oldest changes are pruned. A checkpoint is
// first written at the cut, so that every later point can still be reconstructed.
#pragma once

#include <cstdint>
#include <optional>

#include "swim/base/time.h"

namespace muster::history {

struct Retention {
    Duration keep = std::chrono::hours(24 * 30);  // older changes are pruned
    std::uint64_t max_size = 64ULL << 20U;  // in bytes; beyond it the oldest changes are pruned
};

// The journal holds the changes [oldest, newest]. It is empty if oldest > newest.
struct Extent {
    std::uint64_t oldest = 1;
    std::uint64_t newest = 0;
    std::uint64_t size = 0;  // bytes
};

// The minimum number of changes between checkpoints.
inline constexpr std::uint64_t checkpoint_every = 1000;
bool is_checkpoint_due(std::uint64_t changes_since, std::uint64_t members);

// Returns the last change to prune, or nullopt if there is nothing to prune. `expired` is the last
// change older than Retention::keep, or 0 if there is none. Prunes at most 20,000 changes at a
// time.
std::optional<std::uint64_t> last_to_prune(const Extent& extent, std::uint64_t expired,
                                           const Retention& retention);

}  // namespace muster::history
