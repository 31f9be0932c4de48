// Derives `service-up` and `service-down` from the changes of members (docs/events.md). Pure.
//
// The journal calls this with its own record of the member, so the events alternate for each
// instance, even across a restart of the agent or a gap.
#pragma once

#include <vector>

#include "agent/history/change.h"
#include "agent/history/member_snapshot.h"

namespace muster::history {

// Returns a change for each instance that `change` makes unhealthy, and then for each that it makes
// healthy. `before` is the member's previous entry, or null. REQUIRES: is_member_event(change.kind)
std::vector<Change> service_changes(const MemberEntry* before, const Change& change);

}  // namespace muster::history
