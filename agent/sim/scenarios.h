// The scenarios of `musterd rehearse`. Each simulates a cluster, injects one kind of fault and
// reports the outcome.
//
// Pure and deterministic: the same Rehearsal always produces the same Report.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "agent/node/node.h"
#include "agent/sim/network.h"
#include "agent/sim/report.h"

namespace muster::sim {

struct Rehearsal {
    NodeConfig node;  // for every member; the simulator sets name, address, seeds and RNG seed
    Bytes label;
    swim::Keyring keyring;  // empty disables encryption
    swim::Verify verify;
    Link link;
    std::size_t nodes = 0;   // at least min_nodes
    std::size_t voters = 0;  // the first N members are voters; 0 disables elections
    std::uint64_t seed = 1;
};

// A smaller cluster is no longer a cluster after it loses a member.
inline constexpr std::size_t min_nodes = 3;
inline constexpr std::size_t max_nodes = 2000;  // memory use is quadratic

// Receives progress messages with their simulated time.
using Progress = std::function<void(Duration at, const std::string& what)>;

struct Scenario;

class Stage;

struct Scenario {
    std::string_view name;
    std::string_view summary;
    void (*play)(Stage& stage);
};

std::span<const Scenario> scenarios();
// Returns the scenario with this name, or null if there is none.
const Scenario* find_scenario(std::string_view name);

// Runs `scenario` and returns its report. REQUIRES: min_nodes <= rehearsal.nodes <= max_nodes.
Report rehearse(const Scenario& scenario, const Rehearsal& wanted, const Progress& progress);

}  // namespace muster::sim
