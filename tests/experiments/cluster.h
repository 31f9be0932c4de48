// Common setup for experiments: a simulated cluster that has converged and is idle.
#pragma once

#include "agent/sim/world.h"

namespace muster::experiments {

sim::Options options_of(const NodeConfig& config, std::uint64_t seed);

// Starts `members` members in an empty world and joins them to the first. Waits until they have
// converged and been idle for `quiet`.
void assemble(sim::World& world, std::size_t members, Duration quiet);

// Picks `count` distinct members at random. Never picks the first, which the others joined.
sim::Hosts draw(const sim::World& world, std::size_t count, std::uint64_t seed);

double seconds(Duration duration);

}  // namespace muster::experiments
