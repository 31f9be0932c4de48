#include "agent/storage/journal/outbox_rows.h"

#include <sqlite3.h>

#include <algorithm>
#include <utility>

#include "agent/features/history/overtaking.h"
#include "agent/features/history/service_changes.h"
#include "agent/storage/journal/journal_rows.h"
#include "agent/storage/journal/journal_schema.h"
#include "agent/storage/journal/letter_rows.h"

namespace muster::journal {

using history::Change;
using store::Database;
using store::Statement;

namespace {

constexpr char insert_delivery[] =
    "INSERT OR REPLACE INTO deliveries (seq, hook, kind, subject, event, attempts, next)"
    " VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)";
#define DELIVERY_COLUMNS "seq, hook, kind, subject, event, attempts"
// Selects each ring's last change in a table. The next change is compared with it, however old it
// is. Without the plus sign, SQLite would scan the index of the whole history to avoid a sort.
static_assert(static_cast<int>(history::Kind::Ring) == 16);
#define LAST_OF_RINGS(table, condition) \
    "SELECT max(seq) FROM " table " WHERE kind = 16" condition " GROUP BY +subject"
// Selects the last change of each kind about a member that has a dead letter, and about each of its
// instances. A letter can outlive the history, and must still be known as overtaken.
static_assert(static_cast<int>(history::Kind::MemberJoin) == 2 &&
              static_cast<int>(history::Kind::MemberReap) == 6 &&
              static_cast<int>(history::Kind::ServiceUp) == 20 &&
              static_cast<int>(history::Kind::ServiceDown) == 21);
#define LAST_AFTER_LETTERS(table, condition)                                                    \
    "SELECT max(seq) FROM " table " WHERE (kind BETWEEN 2 AND 6 OR kind IN (20, 21))" condition \
    " AND subject IN (SELECT subject FROM dead) GROUP BY subject, kind, payload"
// True if a delivery or dead letter refers to this row of `held`, or one of the above selects it.
#define IS_NEEDED(seq)                                                                             \
    "(EXISTS (SELECT 1 FROM deliveries AS d WHERE d.seq = " seq                                    \
    ") OR EXISTS (SELECT 1 FROM dead AS l WHERE l.seq = " seq ") OR (held.kind = 16 AND " seq      \
    " IN (" LAST_OF_RINGS("held", "") ")) OR (held.subject IN (SELECT subject FROM dead) AND " seq \
                                      " IN (" LAST_AFTER_LETTERS("held", "") ")))"

bool insert(Statement& row, const history::Delivery& delivery) {
    row.bind(1, to_column(delivery.seq)).bind(2, delivery.hook);
    row.bind(3, static_cast<std::int64_t>(delivery.kind)).bind(4, delivery.subject);
    row.bind(5, delivery.event_ns).bind(6, delivery.attempts).bind(7, delivery.next_ns);
    return row.run();
}

// Decodes DELIVERY_COLUMNS. Returns nullopt if the kind is unknown.
std::optional<history::Delivery> delivery_from(const Statement& row) {
    const std::int64_t kind = row.number(2);
    if (kind < 1 || kind > static_cast<std::int64_t>(history::last_kind))
        return std::nullopt;
    history::Delivery delivery;
    delivery.seq = static_cast<std::uint64_t>(row.number(0));
    delivery.hook = row.bytes(1);
    delivery.kind = static_cast<history::Kind>(kind);
    delivery.subject = row.bytes(3);
    delivery.event_ns = row.number(4);
    delivery.attempts = static_cast<unsigned>(row.number(5));
    return delivery;
}

// Applies the outcomes of one batch, preparing each statement once.
class OutcomeWriter {
public:
    OutcomeWriter(Database& db, const history::HookRoutes* routes, HookCountMap& hook_counts,
                  history::AppendResult& put)
        : db_(db),
          routes_(routes),
          hook_counts_(hook_counts),
          put_(put),
          insert_(db.get(), insert_delivery),
          remove_(db.get(), "DELETE FROM deliveries WHERE seq = ?1 AND hook = ?2"),
          reschedule_(
              db.get(),
              "UPDATE deliveries SET attempts = ?3, next = ?4 WHERE seq = ?1 AND hook = ?2"),
          insert_dead_(
              db.get(),
              "INSERT OR REPLACE INTO dead (seq, hook, kind, subject, event, attempts, at,"
              " status, why, output) SELECT seq, hook, kind, subject, event, ?3, ?4, ?5, ?6, ?7"
              " FROM deliveries WHERE seq = ?1 AND hook = ?2"),
          remove_dead_(db.get(), "DELETE FROM dead WHERE seq = ?1 AND hook = ?2"),
          // A future timestamp predates a backward clock step, so such rows count as oldest.
          oldest_dead_(db.get(),
                       "SELECT seq FROM dead WHERE hook = ?1 ORDER BY at <= ?2, at, seq LIMIT 1"),
          clear_output_(db.get(),
                        "UPDATE dead SET output = x'' WHERE hook = ?1 AND output != x'' AND seq IN"
                        " (SELECT seq FROM dead WHERE hook = ?1 ORDER BY at > ?3, at DESC, seq DESC"
                        " LIMIT -1 OFFSET ?2)"),
          release_(db.get(), "DELETE FROM held WHERE seq = ?1 AND NOT " IS_NEEDED("?1")) {}

    bool apply(const history::DeliveryOutcome& outcome) {
        HookCounts& counts = hook_counts_[outcome.hook];
        switch (outcome.type) {
            case history::DeliveryOutcome::Type::Done:
                return remove(outcome, counts) && release(outcome.seq);
            case history::DeliveryOutcome::Type::Retry:
                return bind_key(reschedule_, outcome)
                    .bind(3, outcome.attempts)
                    .bind(4, outcome.next_ns)
                    .run();
            case history::DeliveryOutcome::Type::Dead:
                return move_to_dead(outcome, counts);
            case history::DeliveryOutcome::Type::Dropped:
                return remove(outcome, counts) && remove_dead(outcome.hook, outcome.seq, counts) &&
                       release(outcome.seq);
            case history::DeliveryOutcome::Type::Replayed:
                return replay(outcome, counts);
            case history::DeliveryOutcome::Type::Repeated:
                return repeat(outcome, counts);
        }
        return true;
    }

private:
    static Statement& bind_key(Statement& row, const history::DeliveryOutcome& outcome) {
        return row.bind(1, to_column(outcome.seq)).bind(2, outcome.hook);
    }
    std::size_t changed() const { return static_cast<std::size_t>(sqlite3_changes64(db_.get())); }

    bool remove(const history::DeliveryOutcome& outcome, HookCounts& counts) {
        if (!bind_key(remove_, outcome).run())
            return false;
        counts.waiting -= changed();
        return true;
    }

    bool remove_dead(const std::string& hook, std::uint64_t seq, HookCounts& counts) {
        if (!remove_dead_.bind(1, to_column(seq)).bind(2, hook).run())
            return false;
        counts.dead -= changed();
        return true;
    }

    bool move_to_dead(const history::DeliveryOutcome& outcome, HookCounts& counts) {
        bind_key(insert_dead_, outcome).bind(3, outcome.attempts).bind(4, outcome.at_ns);
        insert_dead_.bind(5, outcome.status).bind(6, outcome.why).bind(7, outcome.output);
        if (!insert_dead_.run())
            return false;
        // The letters from a removal may exceed the limit. A new one then replaces only one.
        const std::size_t limit = std::max(history::max_dead_letters, counts.dead);
        counts.dead += changed();
        // Only the latest dead letters keep their output.
        if (!clear_output_.bind(1, outcome.hook)
                 .bind(2, history::max_outputs)
                 .bind(3, outcome.at_ns)
                 .run()) {
            return false;
        }
        return remove(outcome, counts) && trim_dead_letters(outcome, limit, counts);
    }

    bool trim_dead_letters(const history::DeliveryOutcome& latest, std::size_t limit,
                           HookCounts& counts) {
        const std::string& hook = latest.hook;
        while (counts.dead > limit) {
            if (!oldest_dead_.bind(1, hook).bind(2, latest.at_ns).step())
                return false;
            const auto seq = static_cast<std::uint64_t>(oldest_dead_.number(0));
            oldest_dead_.reset();
            if (!remove_dead(hook, seq, counts) || !release(seq))
                return false;
        }
        return true;
    }

    bool replay(const history::DeliveryOutcome& outcome, HookCounts& counts) {
        if (!remove_dead(outcome.hook, outcome.seq, counts))
            return false;
        std::optional<LetterReader::Letter> letter;
        if (changed() > 0 && !letters_.read(outcome.seq, letter))
            return false;
        if (!letter)
            return true;
        std::vector<Change> changes{letter->change};
        for (std::size_t i = 0; routes_ != nullptr && i < routes_->size(); ++i) {
            const history::HookRoute& route = (*routes_)[i];
            if (route.hook == outcome.hook && route.matches(letter->change) &&
                !read_by_seq(db_, repeats_after(letter->change, *letter->related, route),
                             changes)) {
                return false;
            }
        }
        return std::ranges::all_of(changes, [&](const Change& change) {
            return add_replay(outcome.hook, change, counts);
        });
    }

    // The change may be finished, pending or a dead letter.
    bool add_replay(const std::string& hook, const Change& change, HookCounts& counts) {
        const history::Delivery delivery{.hook = hook,
                                         .seq = change.seq,
                                         .kind = change.kind,
                                         .subject = change.subject,
                                         .event_ns = change.wall_ns,
                                         .is_replay = true};
        if (!remove({hook, change.seq}, counts) || !remove_dead(hook, change.seq, counts))
            return false;
        ++counts.waiting;
        put_.deliveries.push_back(delivery);
        put_.replayed.push_back(change);
        return insert(insert_, delivery);
    }

    bool repeat(const history::DeliveryOutcome& outcome, HookCounts& counts) {
        Statement find(db_.get(),
                       "SELECT seq, ?2, kind, subject, wall, 0 FROM changes WHERE seq = ?1"
                       " AND NOT EXISTS (SELECT 1 FROM deliveries WHERE seq = ?1 AND hook = ?2)"
                       " AND NOT EXISTS (SELECT 1 FROM dead WHERE seq = ?1 AND hook = ?2)");
        const std::optional<history::Delivery> delivery =
            bind_key(find, outcome).step() ? delivery_from(find) : std::nullopt;
        if (!delivery)
            return !find.failed();
        ++counts.waiting;
        put_.deliveries.push_back(*delivery);
        return insert(insert_, *delivery);
    }

    bool release(std::uint64_t seq) { return release_.bind(1, to_column(seq)).run(); }

    Database& db_;
    const history::HookRoutes* routes_;
    LetterReader letters_{db_};
    HookCountMap& hook_counts_;
    history::AppendResult& put_;
    Statement insert_;
    Statement remove_;
    Statement reschedule_;
    Statement insert_dead_;
    Statement remove_dead_;
    Statement oldest_dead_;
    Statement clear_output_;
    Statement release_;
};

template <class Set>
bool read_numbers(Database& db, const char* sql, Set set) {
    Statement row(db.get(), sql);
    while (row.step())
        set(std::string(row.bytes(0)), static_cast<std::uint64_t>(row.number(1)));
    return !row.failed();
}

}  // namespace

bool read_hook_counts(Database& db, HookCountMap& hook_counts) {
    hook_counts.clear();
    return read_numbers(
               db, "SELECT hook, count(*) FROM deliveries GROUP BY hook",
               [&](const std::string& hook, auto count) { hook_counts[hook].waiting = count; }) &&
           read_numbers(
               db, "SELECT hook, count(*) FROM dead GROUP BY hook",
               [&](const std::string& hook, auto count) { hook_counts[hook].dead = count; }) &&
           read_numbers(db, "SELECT hook, lost FROM overflows",
                        [&](const std::string& hook, auto lost) { hook_counts[hook].lost = lost; });
}

bool abandon_queue(Database& db, const std::string& hook, std::int64_t wall_ns,
                   HookCounts& counts) {
    if (counts.waiting == 0 && counts.lost == 0)
        return true;
    // An attempt that has failed has stored the time of its retry.
    Statement move(db.get(), "INSERT OR REPLACE INTO dead SELECT " DELIVERY_COLUMNS
                             ", ?2, 0, CASE WHEN attempts > 0 AND next = 0 THEN ?3 ELSE ?4 END, x''"
                             " FROM deliveries WHERE hook = ?1 ORDER BY seq DESC LIMIT ?5");
    move.bind(1, hook).bind(2, wall_ns).bind(5, history::max_letters_from_queue);
    move.bind(3, "the hook was removed during this run, which may have succeeded");
    if (!move.bind(4, "the hook was removed").run())
        return false;
    counts = {.dead = counts.dead + static_cast<std::size_t>(sqlite3_changes64(db.get()))};
    return Statement(db.get(), "DELETE FROM deliveries WHERE hook = ?1").bind(1, hook).run() &&
           Statement(db.get(), "DELETE FROM overflows WHERE hook = ?1").bind(1, hook).run() &&
           db.run("DELETE FROM held WHERE NOT " IS_NEEDED("held.seq"));
}

bool delete_letters(Database& db, const std::string& hook, HookCounts& counts) {
    counts.dead = 0;
    return Statement(db.get(), "DELETE FROM dead WHERE hook = ?1").bind(1, hook).run() &&
           db.run("DELETE FROM held WHERE NOT " IS_NEEDED("held.seq"));
}

bool apply_outcomes(Database& db, const std::vector<history::DeliveryOutcome>& outcomes,
                    const history::HookRoutes* routes, HookCountMap& hook_counts,
                    history::AppendResult& put) {
    if (outcomes.empty())
        return true;
    OutcomeWriter writer(db, routes, hook_counts, put);
    return std::ranges::all_of(
        outcomes, [&](const history::DeliveryOutcome& outcome) { return writer.apply(outcome); });
}

DeliveryWriter::DeliveryWriter(Database& db, const history::HookRoutes* routes,
                               HookCountMap& hook_counts, history::AppendResult& put)
    : db_(db), hook_counts_(hook_counts), put_(put) {
    if (routes == nullptr)
        return;
    for (const history::HookRoute& route : *routes)
        slots_.push_back({&route, &hook_counts[route.hook]});
}

bool DeliveryWriter::add_for_matching(const Change& change) {
    if (history::is_member_event(change.kind))
        is_from_restart_ = change.cause == history::cause_restart;
    const auto needs_change = [&](const Slot& slot) {
        return slot.route->keeps_call_log ||
               (slot.route->needs_service_ups && change.kind == history::Kind::ServiceUp);
    };
    if (std::ranges::any_of(slots_, needs_change))
        put_.changes.push_back(change);
    for (Slot& slot : slots_) {
        if (!slot.route->matches(change))
            continue;
        if (slot.counts->waiting >= slot.route->queue) {
            ++slot.counts->lost;
            slot.lost = true;
        } else if (!add_for_hook(change, slot.route->hook)) {
            return false;
        }
    }
    return true;
}

bool DeliveryWriter::add_for_hook(const Change& change, const std::string& hook) {
    if (!insert_)
        insert_.emplace(db_, insert_delivery);
    history::Delivery delivery;
    delivery.hook = hook;
    delivery.seq = change.seq;
    delivery.kind = change.kind;
    delivery.subject = change.subject;
    delivery.event_ns = change.wall_ns;
    delivery.clock_ns = change.clock_ns;
    if (history::follows_member_failure(change))
        delivery.lost_instance = history::instance_key(change);
    delivery.is_unreached = is_from_restart_ && (change.kind == history::Kind::MemberFailed ||
                                                 !delivery.lost_instance.empty());
    if (history::is_member_event(change.kind))
        delivery.details = change.endpoint.to_string() + ' ' + change.tags;
    else if (history::is_service_event(change.kind))
        delivery.details = change.endpoint.to_string() + ' ' + change.payload;
    if (!insert(*insert_, delivery))
        return false;
    ++hook_counts_[hook].waiting;
    put_.deliveries.push_back(std::move(delivery));
    return true;
}

bool DeliveryWriter::take_lost(const std::string& hook, std::uint64_t& lost) {
    lost = std::exchange(hook_counts_[hook].lost, 0);
    for (Slot& slot : slots_)
        slot.lost = slot.lost && slot.route->hook != hook;
    if (lost == 0)
        return true;
    put_.overflows.push_back({hook, 0});
    Statement row(db_.get(), "DELETE FROM overflows WHERE hook = ?1");
    return row.bind(1, hook).run();
}

bool DeliveryWriter::write_lost_counts() {
    for (const Slot& slot : slots_) {
        if (!slot.lost)
            continue;
        Statement row(db_.get(), "INSERT OR REPLACE INTO overflows (hook, lost) VALUES (?1, ?2)");
        if (!row.bind(1, slot.route->hook).bind(2, to_column(slot.counts->lost)).run())
            return false;
        put_.overflows.push_back({slot.route->hook, slot.counts->lost});
    }
    return true;
}

// Copying a change twice is harmless, because changes are immutable.
bool hold_needed(Database& db, std::uint64_t last) {
    Statement row(
        db.get(),
        "INSERT OR REPLACE INTO held SELECT * FROM changes WHERE seq IN"
        " (SELECT seq FROM deliveries WHERE seq <= ?1"
        "  UNION SELECT seq FROM dead WHERE seq <= ?1"
        "  UNION " LAST_OF_RINGS("changes", " AND seq <= ?1") "  UNION " LAST_AFTER_LETTERS(
            "changes", " AND seq <= ?1") ")");
    return row.bind(1, to_column(last)).run() &&
           db.run("DELETE FROM held WHERE NOT " IS_NEEDED("held.seq"));
}

bool read_waiting(Database& db, std::vector<history::Delivery>& out) {
    Statement row(db.get(), "SELECT " DELIVERY_COLUMNS ", next FROM deliveries ORDER BY seq, hook");
    while (row.step()) {
        if (std::optional<history::Delivery> delivery = delivery_from(row)) {
            delivery->next_ns = row.number(6);
            out.push_back(*std::move(delivery));
        }
    }
    return !row.failed();
}

bool read_dead(Database& db, const std::string& hook, std::vector<history::DeadLetter>& out) {
    Statement row(db.get(), "SELECT " DELIVERY_COLUMNS
                            ", at, status, why, output FROM dead"
                            " WHERE ?1 = x'' OR hook = ?1 ORDER BY seq, hook");
    row.bind(1, hook);
    while (row.step()) {
        std::optional<history::Delivery> delivery = delivery_from(row);
        if (!delivery)
            continue;
        history::DeadLetter letter;
        letter.delivery = *std::move(delivery);
        letter.at_ns = row.number(6);
        letter.status = static_cast<int>(row.number(7));
        letter.why = row.bytes(8);
        letter.output = row.bytes(9);
        out.push_back(std::move(letter));
    }
    return !row.failed();
}

}  // namespace muster::journal
