// Weighted rendezvous hashing. A member of weight w draws w tickets for each key, and the member
// with the highest ticket owns the key (docs/protocol/ring.md, "Rendezvous"). It uses only integer
// arithmetic, so every language computes the same result.
#pragma once

#include <cstdint>
#include <vector>

#include "agent/core/ring/member_set.h"

namespace muster::ring {

// Returns the rank of the member with the highest score, or no_rank if no member has a positive
// weight. `key` is the hash of the key.
std::uint32_t rendezvous_owner(const MemberSet& set, std::uint64_t key);
// Returns the ranks of all members with a positive weight, by descending score and then by name.
std::vector<std::uint32_t> rendezvous_order(const MemberSet& set, std::uint64_t key);

}  // namespace muster::ring
