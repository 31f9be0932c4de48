// The unit of work that the journal writes in one transaction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/features/history/change.h"
#include "agent/features/history/member_snapshot.h"
#include "agent/features/history/note.h"
#include "agent/features/history/outbox.h"
#include "swim/base/bytes.h"

namespace muster::journal {

struct QueuedNote {
    std::size_t position = 0;  // how many changes of the batch precede it
    history::Note note;
};

// The parts are applied in this order: outcomes, hook pruning, changes, the full view, resyncs.
struct Batch {
    std::vector<history::Change> changes;
    // The agent's current member list. Its differences from the journal's list are recorded as
    // changes with the given cause.
    struct FullView {
        history::MemberSnapshot members;
        Bytes cause;
        std::int64_t wall_ns = 0;
        std::int64_t clock_ns = 0;
        bool notify_hooks = true;  // false if the hooks have already seen these members
    };
    std::optional<FullView> full_view = std::nullopt;

    // Each written change gets a delivery for every matching route. Null means no hooks.
    std::shared_ptr<const history::HookRoutes> routes = nullptr;
    // Turns the queues of hooks that are not in `routes` into dead letters. Set after a start or a
    // reload.
    bool prune_hooks = false;
    // When pruning, these hooks lose their queues even if they are in `routes` again. They
    // still get deliveries for this batch's changes.
    std::set<std::string> removed_hooks = {};
    std::vector<history::DeliveryOutcome> outcomes = {};
    std::vector<history::CallLogWrite> call_log = {};
    // Hooks to notify of events lost to a full queue. Each that lost any gets a delivery of a
    // Kind::Gap change with its name as the subject, and its count is reset.
    std::vector<std::string> resync = {};
    // Hooks that get such a delivery in any case, because they lost an unknown number of events.
    std::set<std::string> forced_resync = {};
    std::vector<QueuedNote> notes = {};  // in order; they are written among the changes
    std::int64_t wall_ns = 0;            // when the batch was built
    std::int64_t clock_ns = 0;
};

}  // namespace muster::journal
