// Upper bounds on how long a cluster may take to detect a failure or to converge. The guarantee
// checks and the scenarios compare simulated runs against them.
//
// n is the number of members that any node may know of, including dead ones.
#pragma once

#include <cstddef>

#include "agent/core/cluster/config.h"
#include "swim/base/time.h"
#include "swim/config.h"

namespace muster::sim {

// Returns the longest duration of a suspicion, which applies when no member confirms it:
//
//     suspicion_max_timeout_mult * suspicion_timeout(n)
Duration suspicion_max(const swim::Config& config, std::size_t n);

// Returns how long one member may report a dead member as alive after the last update about it. The
// bound assumes that the member gets no help and has the worst awareness score. It covers the rest
// of the current probe round and a full further round (2n - 1 periods, SWIM 2002 section 4.3), with
// each period scaled by that score, and then the suspicion
// (docs/internals/detection.md, "Invariants"):
//
//     (2 n - 1) * probe_interval * awareness_max + slowdown * suspicion_max(n) + 2 * probe_interval
//
// The bound holds under any network fault as long as the member runs. Returns Duration::max() if
// probing is disabled.
Duration completeness_bound(const swim::Config& config, std::size_t n, unsigned slowdown = 1);

// Returns how long all members may take to agree after the end of faults that lasted for `outage`.
// The bound is the sum of these terms:
//
// - 30 * probe_interval + suspicion_max(n), to detect dead members. In one period a given member is
//   probed with probability 1 - 1/e, so 30 periods miss it with probability e^-30.
// - 4 * push_pull_scale(n), for four push/pull rounds that repair what gossip missed.
// - leaving_timeout, until a member wrongly marked as leaving counts as alive again.
// - outage + 2 * seed_retry_max, for the sides of a partition to reconnect. The retry interval
//   doubles, so the next attempt comes within the time that they have been apart.
// - max_hold_time, until a flapping member is released (agent/core/cluster/hold_out/flap_damper.h).
//
// The bound is probabilistic. A run can exceed it, but that is very unlikely.
Duration convergence_bound(const swim::Config& config, const cluster::Config& cluster,
                           std::size_t n, Duration outage);

}  // namespace muster::sim
