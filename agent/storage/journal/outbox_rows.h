// Reads and writes the outbox in journal.db: deliveries, dead letters and counts of lost events.
// Functions return false on failure, and Database::fault() gives the reason. Internal to
// agent/storage/journal.
//
// Pending deliveries are counted in memory, so a burst costs only one insert per delivery. The
// caller discards the updated counts if the transaction rolls back.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/features/history/outbox.h"
#include "agent/storage/store/sqlite.h"

namespace muster::journal {

// The outbox counts of one hook.
struct HookCounts {
    std::size_t waiting = 0;
    std::size_t dead = 0;
    std::uint64_t lost = 0;  // since the last resync
};
using HookCountMap = std::map<std::string, HookCounts, std::less<>>;  // by hook name

bool read_hook_counts(store::Database& db, HookCountMap& hook_counts);

// Turns the deliveries of a removed hook into dead letters, and forgets its lost events.
bool abandon_queue(store::Database& db, const std::string& hook, std::int64_t wall_ns,
                   HookCounts& counts);
bool delete_letters(store::Database& db, const std::string& hook, HookCounts& counts);

// Applies `outcomes`. Replays and repeats are added to `put`. `routes` may be null.
bool apply_outcomes(store::Database& db, const std::vector<history::DeliveryOutcome>& outcomes,
                    const history::HookRoutes* routes, HookCountMap& hook_counts,
                    history::AppendResult& put);

// Creates the deliveries for the changes of one batch.
class DeliveryWriter {
public:
    // REQUIRES: `routes` (if not null), `hook_counts` and `put` outlive this object, and nothing
    // else modifies `hook_counts` meanwhile.
    DeliveryWriter(store::Database& db, const history::HookRoutes* routes,
                   HookCountMap& hook_counts, history::AppendResult& put);

    // Adds a delivery for every matching hook, or counts it as lost if the hook's queue is full.
    // REQUIRES: `change` has a sequence number.
    bool add_for_matching(const history::Change& change);
    // Adds a delivery for `hook`, ignoring its filter and queue limit.
    bool add_for_hook(const history::Change& change, const std::string& hook);
    // Sets `lost` to the hook's count of lost events and resets the count.
    bool take_lost(const std::string& hook, std::uint64_t& lost);
    // Writes the counts of lost events. Call last.
    bool write_lost_counts();

private:
    struct Slot {
        const history::HookRoute* route = nullptr;
        HookCounts* counts = nullptr;
        bool lost = false;  // an event of this batch was lost
    };

    store::Database& db_;
    HookCountMap& hook_counts_;
    history::AppendResult& put_;
    std::vector<Slot> slots_;
    // Whether the last member event came from the comparison at the start. A service event has no
    // such cause, but follows its member's event.
    bool is_from_restart_ = false;
    std::optional<store::Statement> insert_;  // prepared on first use
};

// Copies to `held` the changes up to `last` that are still needed: those of a delivery or dead
// letter, those that may have overtaken a letter, and the latest of each ring.
bool hold_needed(store::Database& db, std::uint64_t last);

// These append rows in sequence order, skipping rows of an unknown kind.
bool read_waiting(store::Database& db, std::vector<history::Delivery>& out);
// Leaves DeadLetter::overtaken_by to the OvertakerCache.
bool read_dead(store::Database& db, const std::string& hook, std::vector<history::DeadLetter>& out);

}  // namespace muster::journal
