#include "agent/core/node/effects.h"

namespace muster {

void Effects::clear() {
    wire.clear();
    events.clear();
    conflicts.clear();
    user_events.clear();
    missed_events = 0;
    queries.clear();
    query_replies.clear();
    key_requests.clear();
    key_reports.clear();
    ring_changes.clear();
    election_write.reset();
    leadership.clear();
    leader_replies.clear();
    static_cast<FeatureEffects&>(*this) = {};
    done.clear();
    notices.clear();
    losses.clear();
    resolve_seeds = false;
    snapshot_dirty = false;
    snapshot_can_wait = false;
    left = false;
    is_cloned = false;
    name_lost = false;
}

}  // namespace muster
