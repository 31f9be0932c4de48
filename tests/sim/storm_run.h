// Runs one seed's storm. The cluster and its faults are drawn from the seed. Safety is checked
// throughout (agent/sim/invariants.h), and liveness afterwards (tests/sim/recovery_checker.h). The
// same seed gives the same transcript, whose hash is in the report.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "agent/sim/world.h"

namespace muster::sim {

// What a lock storm counts, to show that its checks had something to check.
inline constexpr std::array lock_count_names = {"grants",
                                                "survived failovers",
                                                "reclaims",
                                                "adopted tables",
                                                "kept holds",
                                                "job claims",
                                                "recoveries",
                                                "adopted mirrors",
                                                "revocations",
                                                "storms with older voters",
                                                "reverted or wiped voters",
                                                "storms that wipe all voters",
                                                "reported losses",
                                                "ms in which a lock was wanted",
                                                "ms of those in which it was in use"};
using LockCounts = std::array<std::uint64_t, lock_count_names.size()>;

struct StormReport {
    std::uint64_t seed = 0;
    std::uint64_t hash = 0;   // of the transcript
    std::uint64_t steps = 0;  // inputs of nodes that were checked
    Duration agreement{};     // from the end of the storm
    LockCounts lock_counts{};
    std::vector<std::string> broken;  // one message per violation
};

// `text`, if not null, receives the transcript.
StormReport run_storm(std::uint64_t seed, std::string* text = nullptr);

}  // namespace muster::sim
