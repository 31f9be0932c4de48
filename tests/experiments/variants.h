// Failure detector configurations to compare. Each is one row of a table.
#pragma once

#include <span>
#include <string_view>

#include "agent/core/node/node.h"
#include "tests/experiments/experiment.h"

namespace muster::experiments {

struct Variant {
    std::string_view name;
    std::string_view summary;
    NodeConfig (*config)();
};

std::span<const Variant> variants();
// REQUIRES: a variant with this name exists.
const Variant& variant(std::string_view name);

// Matches Serf's behaviour on the wire: all of Lifeguard, with Serf's alpha.
NodeConfig serf_alike();

using Scenario = std::function<Measures(const NodeConfig& config, std::uint64_t seed)>;
// Adds the runs of the rows "Serf, NAME" and "muster, NAME", as far as `extent` selects them.
void add_serf_and_muster(const Extent& extent, std::string_view name, std::vector<Run>& runs,
                         const Scenario& scenario);

}  // namespace muster::experiments
