#include "agent/storage/journal/hook_rows.h"

#include <algorithm>
#include <vector>

#include "agent/storage/journal/call_log_rows.h"
#include "swim/base/time.h"

namespace muster::journal {

using store::Database;
using store::Statement;

namespace {

bool has_rows(const HookCounts& counts) {
    return counts.waiting > 0 || counts.dead > 0 || counts.lost > 0;
}

// `removed` is null while the hook is configured.
bool record_hooks(Database& db, const Batch& batch, const HookCountMap& hook_counts) {
    std::set<std::string> names = batch.removed_hooks;
    for (const history::HookRoute& route : *batch.routes)
        names.insert(route.hook);
    for (const auto& [hook, counts] : hook_counts)
        if (has_rows(counts))
            names.insert(hook);
    if (!read_logged_hooks(db, names))
        return false;
    if (const auto exists = has_table(db, "hooks"); names.empty() && exists != true)
        return exists.has_value();
    if (!db.run("CREATE TABLE IF NOT EXISTS hooks (hook BLOB PRIMARY KEY, removed INTEGER)"
                " WITHOUT ROWID")) {
        return false;
    }
    Statement configured(db.get(), "SELECT hook FROM hooks WHERE removed IS NULL");
    while (configured.step())
        names.emplace(configured.bytes(0));
    Statement add(db.get(), "INSERT OR IGNORE INTO hooks VALUES (?1, NULL)");
    Statement keep(db.get(), "UPDATE hooks SET removed = NULL WHERE hook = ?1 AND removed NOTNULL");
    Statement remove(db.get(), "UPDATE hooks SET removed = ?2 WHERE hook = ?1 AND removed ISNULL");
    const auto record = [&](const std::string& hook) {
        return add.bind(1, hook).run() && (history::has_route(*batch.routes, hook)
                                               ? keep.bind(1, hook).run()
                                               : remove.bind(1, hook).bind(2, batch.wall_ns).run());
    };
    Statement trim(db.get(),
                   "DELETE FROM hooks WHERE hook IN (SELECT hook FROM hooks WHERE removed NOTNULL"
                   " ORDER BY removed DESC LIMIT -1 OFFSET ?1)");
    return !configured.failed() && std::ranges::all_of(names, record) &&
           trim.bind(1, max_removed_hooks).run();
}

bool expire_letters(Database& db, const Batch& batch, HookCountMap& hook_counts) {
    std::vector<std::string> removed;
    for (const auto& [hook, counts] : hook_counts)
        if (counts.dead > 0 && !history::has_route(*batch.routes, hook))
            removed.push_back(hook);
    if (removed.empty())
        return true;
    if (const auto exists = has_table(db, "hooks"); exists != true)
        return exists.has_value();
    const std::int64_t limit = batch.wall_ns - Duration(history::removed_letters_lifetime).count();
    return std::ranges::all_of(removed, [&](const std::string& hook) {
        Statement recent(
            db.get(), "SELECT 1 FROM hooks WHERE hook = ?1 AND (removed ISNULL OR removed > ?2)");
        return recent.bind(1, hook).bind(2, limit).step() ||
               (!recent.failed() && delete_letters(db, hook, hook_counts[hook]));
    });
}

}  // namespace

bool update_hooks(Database& db, const Batch& batch, HookCountMap& hook_counts) {
    if (!batch.routes)
        return true;
    if (batch.prune_hooks) {
        if (!record_hooks(db, batch, hook_counts))
            return false;
        for (auto& [hook, counts] : hook_counts) {
            const bool stays =
                history::has_route(*batch.routes, hook) && !batch.removed_hooks.contains(hook);
            if (!stays && !abandon_queue(db, hook, batch.wall_ns, counts))
                return false;
        }
        std::erase_if(hook_counts, [](const auto& each) { return !has_rows(each.second); });
    }
    return expire_letters(db, batch, hook_counts);
}

bool read_hook_names(Database& db, std::set<std::string>& out) {
    // The table lacks the hooks of a run that has not written it.
    if (!read_logged_hooks(db, out))
        return false;
    if (const auto exists = has_table(db, "hooks"); exists != true)
        return exists.has_value();
    Statement row(db.get(), "SELECT hook FROM hooks");
    while (row.step())
        out.emplace(row.bytes(0));
    return !row.failed();
}

}  // namespace muster::journal
