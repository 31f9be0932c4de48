// One seed's lock storm. The cluster, its clients (workload.h) and its faults (faults.h) are drawn
// from the seed, and the invariants of checker.h must hold throughout. After the faults have
// stopped, every lock must be granted again and a job must be claimed.
//
// The same seed always gives the same run.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/storm_run.h"

namespace muster::sim {

// `text`, if not null, receives the transcript.
StormReport run_lock_storm(std::uint64_t seed, std::string* text = nullptr);

}  // namespace muster::sim
