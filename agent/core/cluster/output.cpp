#include "agent/core/cluster/output.h"

namespace muster::cluster {

namespace {

// A join or a healed partition can produce many events. A larger buffer than this is freed.
constexpr std::size_t max_retained_events = 64;

}  // namespace

void Output::clear() {
    broadcasts.clear();
    directs.clear();
    events.clear();
    if (events.capacity() > max_retained_events)
        events.shrink_to_fit();
    conflicts.clear();
    user_events.clear();
    missed_events = 0;
    queries.clear();
    replies.clear();
    key_requests.clear();
    key_reports.clear();
    done.clear();
    notices.clear();
    sync_states.clear();
    rejected.clear();
    pruned.clear();
    rate_resets.clear();
    attempt.reset();
    resolve_seeds = false;
    leave_wire = false;
    left = false;
    name_lost = false;
}

}  // namespace muster::cluster
