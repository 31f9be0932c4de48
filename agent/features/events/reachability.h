// Reachability counts how many of the known members are alive. `known` counts those, including this
// agent, and the missing ones (agent/core/node/missing_members.h). `alive` includes leaving
// members.
#pragma once

#include <cstddef>

namespace muster::events {

struct Reachability {
    std::size_t alive = 0;
    std::size_t known = 0;

    bool fewer_than_half() const { return 2 * alive < known; }
};

}  // namespace muster::events
