// Passes on the user events that a fallback push/pull has brought (swim/repair.h). Events from a
// push/pull are normally not broadcast, but a member without UDP has no other way to spread its
// own. Pure.
#pragma once

#include <span>

#include "agent/core/cluster/output.h"
#include "swim/output.h"

namespace muster {

// Broadcasts each event in `out` that one of the `states` was requested for. Call after merging
// them. The other events are either old or not yet offered.
void broadcast_repaired_events(std::span<const swim::UserState> states, cluster::Output& out);

}  // namespace muster
