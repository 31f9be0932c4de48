// Merges consecutive events about one member into one that describes their net change. Serf
// handlers and hooks with `debounce` receive merged events. Pure.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "agent/features/history/change.h"
#include "agent/features/hooks/filter.h"

namespace muster::hooks {

// Returns the index of the event that gives the merged event its kind. That is the last event,
// except that a join outranks later updates, and both outrank later suspicions.
// REQUIRES: `kinds` is not empty and holds the kinds of one member's events, oldest first.
std::size_t deciding_event(std::span<const history::Kind> kinds);

// Returns one change per member, in sequence order. Each has the member's last state, address and
// tags, and the state and tags from before its first change. If `filter` rejects a merged change,
// the member's last change is returned instead, so a filtered hook never sees a member join that
// does not match. REQUIRES: `changes` are member events in sequence order.
std::vector<history::Change> net_changes(const std::vector<history::Change>& changes,
                                         const Filter& filter);

}  // namespace muster::hooks
