// What a host claims for itself, for the tests of docs/internals/start.md.
#pragma once

#include "agent/core/ring/rings.h"
#include "tests/sim/sim.h"

namespace muster::sim {

// Returns true if the host's own ring gives it keys.
inline bool owns_keys(const Sim& sim, HostId host) {
    return sim.running(host) &&
           sim.node(host).rings().find("default")->in_use()->find(sim.name(host)) != ring::no_rank;
}

inline bool claims_role(const Sim& sim, HostId host) {
    return sim.running(host) && sim.leader(host).self;
}

}  // namespace muster::sim
