// Decides which rows the history gets for a change of a member. Pure.
//
// A hook that follows only joins, leaves and failures must end with the live members at their
// current addresses. So a live member never moves or disappears without those events, even if this
// agent was down at the time, or is that member itself. A failed member that returns elsewhere
// leaves its old address too, because a hook on the leader may never get its failure.
#pragma once

#include <functional>
#include <vector>

#include "agent/features/history/change.h"
#include "agent/features/history/member_snapshot.h"

namespace muster::history {

// Returns true if the history has a live member at this address.
using IsAddressInUse = std::function<bool(const Endpoint&)>;

// Returns the rows for `change`, in order, or none if the history already has it. The last row is
// the change itself, after fill_previous(). `before` is the member's recorded entry, or null.
// REQUIRES: is_member_event(change.kind)
std::vector<Change> member_rows(const MemberEntry* before, Change change,
                                const IsAddressInUse& is_in_use);

// A restarted agent *forgets* a member that it removes without having reached it, as after a move
// to another cluster. That member may well be running.
//
// Marks `row`, a leave or service-down that `reap` implies, if `reap` forgets a member.
void mark_if_forgotten(const Change& reap, Change& row);
bool is_forgotten(const Change& row);

}  // namespace muster::history
