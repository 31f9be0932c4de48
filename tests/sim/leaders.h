// Checks leadership during and after a storm (docs/internals/election.md, "Invariants"):
//
//     I1   a term has at most one leader
//     I4   a member starts to lead only while no other leads
//     I9   a leader is elected after the storm, and all voters know it
//
// It only observes the world. tests/sim/election/ checks the voters alone in more depth. Here,
// whole nodes hold elections over the network that carries their other traffic.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/sim/world.h"

namespace muster::sim {

class Leaders {
public:
    // The first `voters` hosts vote. REQUIRES: the world does not run after this is destroyed.
    Leaders(World& world, std::size_t voters);
    Leaders(const Leaders&) = delete;
    Leaders& operator=(const Leaders&) = delete;

    // Checks I9. REQUIRES: the network is healthy and all voters are running.
    void judge();

    // One message for each violation.
    const std::vector<std::string>& broken() const { return broken_; }

private:
    void see(HostId host, const Effects& effects);
    bool all_name_one() const;

    World& world_;
    const std::size_t voters_;
    std::map<election::Term, Bytes> terms_;
    std::vector<std::string> broken_;
};

}  // namespace muster::sim
