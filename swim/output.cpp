#include "swim/output.h"

#include "swim/base/lookup.h"

namespace muster::swim {

const char* to_string(CauseKind kind) {
    return enum_name(
        kind, {"alive", "refuted", "probe-failed", "accused", "timed-out", "declared-dead", "left",
               "push-pull", "updated", "reaped", "relapsing", "crash-loop"});
}

void Output::clear() {
    bytes.clear();
    datagrams.clear();
    opens.clear();
    replies.clear();
    events.clear();
    user_messages.clear();
    user_states.clear();
    push_pulls.clear();
    round_trips.clear();
    pings.clear();
    rejected_states.clear();
    name_in_use_at.reset();
    address_changed = false;
    first_announced = false;
    finished.clear();
}

}  // namespace muster::swim
