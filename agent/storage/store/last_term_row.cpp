#include "agent/storage/store/last_term_row.h"

#include <cstdint>

namespace muster::store {

bool read_last_term(Database& db, Snapshot& snapshot) {
    if (const auto exists = has_table(db, "last_term"); exists != true)
        return exists.has_value();
    Statement row(db.get(), "SELECT cluster, term FROM last_term");
    if (row.step()) {
        snapshot.last_term = {static_cast<election::ClusterId>(row.number(0)),
                              static_cast<election::Term>(row.number(1))};
    }
    return !row.failed();
}

bool write_last_term(Database& db, const Snapshot& snapshot) {
    const election::LastTerm& last = snapshot.last_term;
    if (last.term == 0)
        return true;
    if (!db.run("CREATE TABLE IF NOT EXISTS last_term (id INTEGER PRIMARY KEY CHECK (id = 1),"
                " cluster INTEGER NOT NULL, term INTEGER NOT NULL)")) {
        return false;
    }
    // An unchanged row is not written, which spares a page in each commit.
    Statement row(db.get(),
                  "INSERT INTO last_term (id, cluster, term) VALUES (1, ?1, ?2) ON CONFLICT (id) DO"
                  " UPDATE SET cluster = ?1, term = ?2 WHERE cluster != ?1 OR term != ?2");
    return row.bind(1, static_cast<std::int64_t>(last.cluster))
        .bind(2, static_cast<std::int64_t>(last.term))
        .run();
}

}  // namespace muster::store
