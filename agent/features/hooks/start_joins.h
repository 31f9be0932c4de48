// Serf reports a `member-join` for every live member after its own start, so Serf's event handlers
// rely on these to rebuild what a reboot has erased. The history has no join for a member that has
// not changed. A handler therefore gets the `start` event in the form of those joins. Pure.
#pragma once

#include <vector>

#include "agent/features/history/change.h"
#include "agent/features/history/member_snapshot.h"
#include "agent/features/hooks/spec.h"

namespace muster::hooks {

// A handler that selects `start` needs no joins, because it gets the member list with that event.
inline bool gets_start_as_joins(const Spec& spec) {
    return spec.serf && spec.on.contains(history::Kind::MemberJoin, {}) &&
           !spec.on.contains(history::Kind::Start, {});
}

// Returns a join for each member that the history had as live at `start`, and that is live at the
// same address in `view`. Any other live member has a join of its own in the history.
std::vector<history::Change> start_joins(const history::Change& start,
                                         const history::MemberSnapshot& at_start,
                                         const history::MemberSnapshot& view);

}  // namespace muster::hooks
