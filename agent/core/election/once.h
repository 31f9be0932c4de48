// The table of `--once` keys. A key is committed to the record before its command starts, so the
// command starts at most once in the whole cluster (docs/internals/election.md, "muster run").
//
// An entry is removed only when the wall clocks of a majority have passed its expiry, so one wrong
// clock cannot free a key. A full table rejects new keys and never evicts (F24).
#pragma once

#include <cstdint>
#include <vector>

#include "agent/core/election/record.h"
#include "swim/base/result.h"

namespace muster::election {

inline constexpr char once_key_in_doubt_error[] =
    "leadership was lost while recording the key, so it may be used up although the command did "
    "not start";

// The last second of the year 9999. A time in milliseconds is above it, and would occupy a slot for
// good. The limit does not depend on a clock, so a wrong clock cannot put a stored key beyond it.
inline constexpr std::uint64_t max_once_expiry = 253'402'300'799;

// Fails with the code InvalidExpiry unless `expiry` is from `wall` to max_once_expiry.
Result<void> validate_once_expiry(std::uint64_t expiry, std::uint64_t wall);

// Returns the latest time that the clocks of a majority have reached, or 0 if too few are known.
// `walls` are the known clocks, in Unix seconds, and `voters` is the total number of voters.
std::uint64_t majority_wall(std::vector<std::uint64_t> walls, std::size_t voters);
// Returns the median of the known clocks (the later one of two), or 0 if there are none. It is
// correct as long as fewer than half of them are wrong.
std::uint64_t median_wall(std::vector<std::uint64_t> walls);

// Removes the keys that have expired at `wall`, and those that an older release accepted beyond
// max_once_expiry. Then adds `key`. If the table has the key already, the error has the code
// KeyUsed.
Result<void> add_once_key(const OnceKey& key, std::uint64_t wall, std::vector<OnceKey>& table);

}  // namespace muster::election
