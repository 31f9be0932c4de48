#include "agent/node/effects.h"

namespace muster {

void Effects::clear() {
    wire.clear();
    events.clear();
    conflicts.clear();
    user_events.clear();
    queries.clear();
    answers.clear();
    key_requests.clear();
    key_reports.clear();
    adoptions.clear();
    election_write.reset();
    leadership.clear();
    leadership_answers.clear();
    done.clear();
    notices.clear();
    resolve_seeds = false;
    remember = false;
    left = false;
    name_lost = false;
}

}  // namespace muster
