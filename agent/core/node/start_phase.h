// StartPhase says whether a node has found its cluster (docs/internals/addresses.md, "When an agent
// is ready"). Losing members never takes a node back to an earlier phase. Pure.
#pragma once

#include <cstdint>

namespace muster {

enum class StartPhase : std::uint8_t {
    Searching,          // waits for a seed, or for the cluster that has invited it
    Returning,          // has no seed to wait for, but looks for the members of its previous run
    AloneAfterRestart,  // has been in a cluster, and has reached nobody within startup_period
    NewCluster,         // has no seed to wait for, and remembers no running member
    Joined,             // has received another member's state
};

// Returns true once the node's view is as good as waiting can make it.
constexpr bool has_view(StartPhase phase) {
    return phase != StartPhase::Searching && phase != StartPhase::Returning;
}

// Returns true if the node knows who runs in its cluster, and so whether that has voters.
constexpr bool knows_cluster(StartPhase phase) {
    return phase == StartPhase::NewCluster || phase == StartPhase::Joined;
}

}  // namespace muster
