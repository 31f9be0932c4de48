// Failure detector configurations to compare. Each is one row of a table.
#pragma once

#include <span>
#include <string_view>

#include "agent/node/node.h"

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

}  // namespace muster::experiments
