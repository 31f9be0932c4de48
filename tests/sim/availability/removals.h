// Counts the failures that one member has reported.
#pragma once

#include "tests/sim/sim.h"

namespace muster::sim {

inline std::size_t removals(const Sim& sim, HostId observer, HostId subject) {
    std::size_t count = 0;
    for (const ObservedEvent& seen : sim.events(observer)) {
        count += one_if(seen.event.kind == MemberEvent::Kind::Failed &&
                        seen.event.name == sim.name(subject));
    }
    return count;
}

}  // namespace muster::sim
