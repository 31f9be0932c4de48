// The scenarios of `musterd rehearse`. Each simulates a cluster, injects one kind of fault and
// reports the outcome.
//
// Pure and deterministic: the same Rehearsal always produces the same Report.
#pragma once

#include <span>
#include <string_view>

#include "agent/sim/options.h"
#include "agent/sim/report.h"

namespace muster::sim {

class ScenarioRunner;

struct Scenario {
    std::string_view name;
    std::string_view summary;
    void (*run)(ScenarioRunner& runner);
};

std::span<const Scenario> scenarios();
// Returns the scenario with this name, or null if there is none.
const Scenario* find_scenario(std::string_view name);

// Runs `scenario` and returns its report. REQUIRES: min_nodes <= rehearsal.nodes <= max_nodes.
Report rehearse(const Scenario& scenario, const Rehearsal& rehearsal, const Progress& progress);

}  // namespace muster::sim
