#include "agent/storage/store/majority_rows.h"

namespace muster::store {

bool read_majority(Database& db, std::int64_t wall_offset, Snapshot& snapshot) {
    if (const auto exists = has_table(db, "majority"); exists != true)
        return exists.has_value();
    Statement row(db.get(), "SELECT settled_before FROM majority");
    std::int64_t time = 0;
    if (row.step() && !__builtin_sub_overflow(row.number(0), wall_offset, &time))
        snapshot.failures_settled_before = TimePoint(Duration(time));
    return !row.failed();
}

bool write_majority(Database& db, const SnapshotDelta& delta) {
    const std::optional<TimePoint>& time = delta.state.failures_settled_before;
    std::int64_t wall = 0;
    if (!time || __builtin_add_overflow(time->time_since_epoch().count(), delta.wall_offset, &wall))
        return true;
    if (!db.run("CREATE TABLE IF NOT EXISTS majority (id INTEGER PRIMARY KEY CHECK (id = 1),"
                " settled_before INTEGER NOT NULL)")) {
        return false;
    }
    Statement row(db.get(), "INSERT OR REPLACE INTO majority (id, settled_before) VALUES (1, ?1)");
    return row.bind(1, wall).run();
}

}  // namespace muster::store
