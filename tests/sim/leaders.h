// Who leads in a storm, and after it (docs/internals/election.md, "Invariants"):
//
//     I1   nobody shares a term with another
//     I4   who begins to lead does so alone
//     I9   some time after it somebody leads, and all voters name it
//
// Watches a world and changes nothing. tests/sim/election/ looks deeper into the voters alone; here
// whole members elect, over the network that carries all the rest.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/sim/world.h"

namespace muster::sim {

class Leaders {
public:
    // The first `voters` hosts vote. REQUIRES: the world outlives no call of this.
    Leaders(World& world, std::size_t voters);
    Leaders(const Leaders&) = delete;
    Leaders& operator=(const Leaders&) = delete;

    // On a calm network with all voters there.
    void judge();

    // The sentences. Empty: all held.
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
