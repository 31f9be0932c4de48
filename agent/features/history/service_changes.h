// Derives `service-up` and `service-down` from the changes of members (docs/internals/events.md).
// Pure.
//
// The journal calls this with its own record of the member, so the events alternate for each
// instance, even across a restart of the agent or a gap.
#pragma once

#include <vector>

#include "agent/features/history/change.h"
#include "agent/features/history/member_snapshot.h"
#include "agent/features/services/instance.h"

namespace muster::history {

// Returns a change for each instance that `change` makes unhealthy, and then for each that it makes
// healthy. `before` is the member's previous entry, or null. REQUIRES: is_member_event(change.kind)
// `extras_before` is the member's last value of Change::extras.
std::vector<Change> service_changes(const MemberEntry* before, const Change& change,
                                    BytesView extras_before = {});
// Returns true for a ServiceDown that this agent has derived from the loss of the instance's
// member. Any other was reported by that member, or follows from a leave.
bool follows_member_failure(const Change& change);
// Returns a text that identifies the instance of a service event, including its address.
Bytes instance_key(const Change& change);

// Returns the value of Change::extras. `published` is null for a member without a service section.
std::optional<Bytes> encode_extras(const services::Published* published);
// Returns an input for the journal that changes only a member's extra instances. The journal stores
// the resulting events in its place.
Change extras_update(Bytes member, Bytes extras);
bool is_extras_update(const Change& change);

}  // namespace muster::history
