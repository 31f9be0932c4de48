// The results of a rehearsal, and their human-readable form. daemon/rehearse.cpp writes the JSON
// form.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/sim/leadership.h"
#include "agent/sim/run_stats.h"

namespace muster::sim {

struct Report {
    std::string scenario;
    std::vector<std::string> faults;  // a description of each injected fault, in order
    std::size_t nodes = 0;
    std::uint64_t seed = 0;

    // True if the members formed the cluster by joining, false if each started with the full list.
    bool joined = true;
    Duration assembled{};  // time until all members agreed
    bool agreed = false;   // all members agreed before the first fault

    Distribution detection;        // over all pairs of an observer and an absent member
    Distribution first_detection;  // over all absent members, by the first observer to report each
    std::uint64_t unreported = 0;
    std::uint64_t false_positives = 0, late = 0, impaired_reports = 0;

    bool converged = false;  // within `bound` after the faults ended
    Duration convergence{};  // meaningful only if `converged`
    Duration bound{};
    std::string divergence;  // set only if not `converged`

    LeaderTimes leader;  // during the measured period

    TrafficRates traffic;
    Duration measured{};  // from the first fault to the end

    Duration simulated{};
    std::uint64_t events = 0;
    std::uint64_t transcript = 0;     // a hash; identical for the same configuration and seed
    std::vector<std::string> broken;  // violated invariants, which indicate a bug in muster
};

std::string to_text(const Report& report);

}  // namespace muster::sim
