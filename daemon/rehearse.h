// Implements `musterd rehearse`, which runs the configured cluster in the simulator
// (agent/sim/scenarios.h). This file only validates the flags and prints progress and the report.
#pragma once

#include <string>

#include "agent/sim/report.h"
#include "daemon/config/load.h"
#include "swim/base/result.h"

namespace muster {

// Returns the report as one JSON object. The format is a public interface (docs/musterd.8).
// `events_per_second` is the simulator's speed per second of CPU time.
std::string to_json(const sim::Report& report, double events_per_second);

// Returns an error if the scenario is unknown, or if the number of members is out of range or less
// than `voters`.
Result<void> validate_rehearsal(const RehearseFlags& flags, std::size_t voters = 0);

// Runs the rehearsal and returns the exit code: 0 if the members converged, 1 if they did not or an
// invariant was violated, and 2 for a usage error.
int rehearse(const DaemonConfig& config, const RehearseFlags& flags);

}  // namespace muster
