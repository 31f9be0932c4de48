// Connectivity is the one answer to the question whether this node is cut off from its cluster
// (docs/internals/detection.md, "Connectivity"). Swim::connectivity() computes it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>

namespace muster::swim {

// Ordered from best to worst.
enum class Connectivity : std::uint8_t {
    Connected,  // at least half of the members are reachable, or there is no other member
    Degraded,   // they are reachable, but acks arrive late or many probes fail
    Checking,   // a probe has failed in a way that suggests a cut, and a sweep is testing that
    Minority,   // fewer than half of the members are reachable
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
    switch (connectivity) {
        case Connectivity::Connected:
            return "connected";
        case Connectivity::Degraded:
            return "degraded";
        case Connectivity::Checking:
            return "checking";
        case Connectivity::Minority:
            return "minority";
        case Connectivity::Isolated:
            break;
    }
    return "isolated";
}

constexpr std::optional<Connectivity> parse_connectivity(std::string_view name) {
    using enum Connectivity;
    for (const Connectivity each : {Connected, Degraded, Checking, Minority, Isolated})
        if (to_string(each) == name)
            return each;
    return std::nullopt;
}

}  // namespace muster::swim
