// Connectivity is the one answer to the question whether this node is cut off from its cluster
// (docs/internals/detection.md, "Connectivity"). Swim::connectivity() computes it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "swim/base/lookup.h"

namespace muster::swim {

// Ordered from best to worst.
enum class Connectivity : std::uint8_t {
    Connected,  // more than half of the members are reachable, or there is no other member
    Degraded,   // they are reachable, but acks arrive late or many probes fail
    Checking,   // a probe has failed in a way that suggests a cut, and a sweep is testing that
    Minority,   // at most half of the members are reachable
    Isolated,   // no other member is reachable
};

// Returns Connected, Minority or Isolated. `reachable` includes this node.
constexpr Connectivity classify(std::size_t reachable, std::size_t unreachable) {
    if (reachable <= 1 && unreachable > 0)
        return Connectivity::Isolated;
    return reachable < unreachable ? Connectivity::Minority : Connectivity::Connected;
}

// Returns true if the node cannot tell whether the other members are down or it has lost them.
constexpr bool is_cut_off(Connectivity connectivity) {
    return connectivity == Connectivity::Minority || connectivity == Connectivity::Isolated;
}

// Returns the name that the API uses.
constexpr std::string_view to_string(Connectivity connectivity) {
    return enum_name(connectivity, {"connected", "degraded", "checking", "minority", "isolated"});
}

}  // namespace muster::swim
