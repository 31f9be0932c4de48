#include "agent/storage/store/roster_row.h"

namespace muster::store {

namespace {

constexpr char find_roster_table[] = "SELECT 1 FROM sqlite_schema WHERE name = 'service_roster'";

}  // namespace

bool read_roster(Database& db, Snapshot& snapshot) {
    if (Statement table(db.get(), find_roster_table); !table.step())
        return !table.failed();
    Statement row(db.get(), "SELECT roster FROM service_roster WHERE incarnation = ?1");
    if (row.bind(1, snapshot.incarnation).step())
        snapshot.roster = row.bytes(0);
    return !row.failed();
}

bool write_roster(Database& db, const Snapshot& snapshot) {
    if (snapshot.roster.empty()) {
        if (Statement table(db.get(), find_roster_table); !table.step())
            return !table.failed();
        return db.run("DELETE FROM service_roster WHERE id = 1");
    }
    if (!db.run("CREATE TABLE IF NOT EXISTS service_roster (id INTEGER PRIMARY KEY CHECK (id = 1),"
                " incarnation INTEGER NOT NULL, roster BLOB NOT NULL)")) {
        return false;
    }
    // Most writes are about members, and must not rewrite this row's page.
    Statement row(db.get(),
                  "INSERT INTO service_roster VALUES (1, ?1, ?2) ON CONFLICT (id) DO UPDATE"
                  " SET (incarnation, roster) = (?1, ?2) WHERE (incarnation, roster) != (?1, ?2)");
    return row.bind(1, snapshot.incarnation).bind(2, snapshot.roster).run();
}

}  // namespace muster::store
