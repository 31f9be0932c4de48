#include "agent/core/node/snapshot_tracker.h"

#include <utility>

namespace muster {

namespace {

// A restart looks for the events that the snapshot lacks among the journal's latest 1,000 changes.
// This limit keeps them well within that range.
constexpr std::uint64_t max_waiting_changes = 256;

}  // namespace

void SnapshotTracker::mark_member_dirty(BytesView member) {
    has_member_changes_ = true;
    add(member);
}

void SnapshotTracker::mark_tags_dirty(BytesView member) {
    ++tag_changes_;
    add(member);
}

void SnapshotTracker::add(BytesView member) {
    if (enabled_ && !dirty_members_.contains(member))
        dirty_members_.emplace(member);
}

bool SnapshotTracker::can_wait(const Counters& counters) const {
    Counters without_events = counters;
    without_events.clocks.event = taken_.clocks.event;
    without_events.events_revision = taken_.events_revision;
    // Each user event raises the revision at least once.
    const std::uint64_t changes = counters.events_revision - taken_.events_revision + tag_changes_;
    return !self_dirty_ && !has_member_changes_ && without_events == taken_ &&
           changes <= max_waiting_changes;
}

std::set<Bytes, std::less<>> SnapshotTracker::take(const Counters& counters) {
    has_member_changes_ = false;
    tag_changes_ = 0;
    self_dirty_ = false;
    taken_ = counters;
    return std::exchange(dirty_members_, {});
}

}  // namespace muster
