// Reads and writes the outbox in journal.db: deliveries, dead letters and counts of lost events.
// Functions return false on failure, and Database::fault() gives the reason. Internal to
// agent/journal.
//
// Pending deliveries are counted in memory, so a burst costs only one insert per delivery. The
// caller discards the updated counts if the transaction rolls back.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/history/outbox.h"
#include "agent/store/sqlite.h"

namespace muster::journal {

// The outbox counts of one hook.
struct Load {
    std::size_t waiting = 0;
    std::size_t dead = 0;
    std::uint64_t lost = 0;  // since the last resync
};
using Loads = std::map<std::string, Load, std::less<>>;  // by hook name

bool read_loads(store::Database& db, Loads& loads);

// Deletes the outbox rows of every hook that is not in `routes` or is in `removed`.
bool forget_others(store::Database& db, const Routes& routes, const std::set<std::string>& gone,
                   Loads& loads);

// Applies `outcomes`. Replayed dead letters are added to `put`.
bool conclude(store::Database& db, const std::vector<Outcome>& outcomes, Loads& loads, Put& put);

// Creates the deliveries for the changes of one batch.
class Offers {
public:
    // REQUIRES: `routes` (if not null), `hook_counts` and `put` outlive this object, and nothing
    // else modifies `hook_counts` meanwhile.
    Offers(store::Database& db, const Routes* routes, Loads& loads, Put& put);

    // Adds a delivery for every matching hook, or counts it as lost if the hook's queue is full.
    // REQUIRES: `change` has a sequence number.
    bool offer(const history::Change& change);
    // Adds a delivery for `hook`, ignoring its filter and queue limit.
    bool address(const history::Change& change, const std::string& hook);
    // Sets `lost` to the hook's count of lost events and resets the count.
    bool take_lost(const std::string& hook, std::uint64_t& lost);
    // Writes the counts of lost events. Call last.
    bool count_lost();

private:
    struct Slot {
        const Route* route = nullptr;
        Load* load = nullptr;
        bool lost = false;  // an event of this batch was lost
    };

    store::Database& db_;
    Loads& loads_;
    Put& put_;
    std::vector<Slot> slots_;
    std::optional<store::Statement> insert_;  // prepared on first use
};

// Copies to `held` the changes up to `last` that are still needed: those of a delivery or dead
// letter, and the latest of each ring.
bool hold(store::Database& db, std::uint64_t last);

// These append rows in sequence order, skipping rows of an unknown kind.
bool read_waiting(store::Database& db, std::vector<Delivery>& out);
bool read_dead(store::Database& db, const std::string& hook, std::vector<DeadLetter>& out);

}  // namespace muster::journal
