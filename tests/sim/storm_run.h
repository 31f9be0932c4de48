// One seed's whole storm: a cluster and its weather are drawn from the seed; whatever happens must
// be safe (agent/sim/invariants.h), and what comes after it must be as it should
// (tests/sim/aftermath.h).
//
// Deterministic: the same seed gives the same history, of which the hash is a part of the answer.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "agent/sim/world.h"

namespace muster::sim {

// What a lock storm counts, to show that its checks had something to check.
inline constexpr std::array lock_count_names = {
    "grants",     "survived failovers", "reclaims",  "adopted tables",
    "kept holds", "job claims",         "recoveries"};
using LockCounts = std::array<std::uint64_t, lock_count_names.size()>;

struct StormReport {
    std::uint64_t seed = 0;
    std::uint64_t hash = 0;   // of the transcript
    std::uint64_t steps = 0;  // inputs of nodes that were checked
    Duration agreement{};     // from the end of the storm
    LockCounts lock_counts{};
    std::vector<std::string> broken;  // sentences; empty: all held
};

// `text`, if not null, receives the transcript.
StormReport run_storm(std::uint64_t seed, std::string* text = nullptr);

}  // namespace muster::sim
