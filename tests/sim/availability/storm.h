// An availability storm takes a SmallCluster of 2 to 10 members through random ordinary events:
// pulled cables, switch reboots, partitions, pauses, crashes, rolling restarts and deploys.
// AvailabilityChecker and the safety invariants must hold throughout.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/storm_run.h"

namespace muster::sim {

// `text`, if not null, receives the transcript. StormReport::agreement is the longest exclusion.
StormReport run_availability_storm(std::uint64_t seed, std::string* text = nullptr);

}  // namespace muster::sim
