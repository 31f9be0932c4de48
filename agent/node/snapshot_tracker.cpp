#include "agent/node/snapshot_tracker.h"

#include <utility>

namespace muster {

void SnapshotTracker::mark_member_dirty(BytesView member) {
    if (enabled_ && dirty_members_.find(member) == dirty_members_.end()) {
        dirty_members_.emplace(member);
    }
}

std::set<Bytes, std::less<>> SnapshotTracker::take(const Counters& counters) {
    self_dirty_ = false;
    taken_ = counters;
    return std::exchange(dirty_members_, {});
}

}  // namespace muster
