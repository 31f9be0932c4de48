#include "agent/storage/journal/journal_schema.h"

#include "agent/features/history/member_snapshot.h"
#include "agent/platform/os/random.h"
#include "swim/base/hex.h"

namespace muster::journal {

using store::Database;
using store::DbFault;
using store::Statement;

namespace {

// The columns of both `changes` and `held`. Rows are copied from the first to the second.
#define CHANGE_TABLE                                                                              \
    " seq INTEGER PRIMARY KEY, wall INTEGER NOT NULL, clock INTEGER NOT NULL,"                    \
    " kind INTEGER NOT NULL, subject BLOB NOT NULL, before INTEGER NOT NULL,"                     \
    " after INTEGER NOT NULL, incarnation INTEGER NOT NULL, ip BLOB NOT NULL,"                    \
    " port INTEGER NOT NULL, versions BLOB NOT NULL, tags BLOB NOT NULL, tags_before BLOB,"       \
    " cause BLOB NOT NULL, said_by BLOB NOT NULL, others BLOB NOT NULL, health INTEGER NOT NULL," \
    " number INTEGER NOT NULL, number_before INTEGER NOT NULL, payload BLOB NOT NULL"

// Names and tags are arbitrary bytes, stored as BLOBs. Read them with CAST(subject AS TEXT).
constexpr char schema_1[] =
    "CREATE TABLE changes (" CHANGE_TABLE
    ");"
    "CREATE INDEX changes_subject ON changes (subject, seq);"
    "CREATE TABLE members ("
    " name BLOB PRIMARY KEY, standing INTEGER NOT NULL, ip BLOB NOT NULL, port INTEGER NOT NULL,"
    " tags BLOB NOT NULL, versions BLOB NOT NULL, incarnation INTEGER NOT NULL,"
    " since INTEGER NOT NULL) WITHOUT ROWID;"
    "CREATE TABLE checkpoints (seq INTEGER PRIMARY KEY, view BLOB NOT NULL);"
    "CREATE TABLE journal (id INTEGER PRIMARY KEY CHECK (id = 1), next INTEGER NOT NULL);"
    "INSERT INTO journal (id, next) VALUES (1, 1);"
    "PRAGMA user_version = 1;";

// The outbox. Keys start with seq because rows are read in that order, and because the check
// whether a held change is still needed looks them up by seq.
constexpr char schema_2[] =
    "CREATE TABLE deliveries ("
    " seq INTEGER NOT NULL, hook BLOB NOT NULL, kind INTEGER NOT NULL, subject BLOB NOT NULL,"
    " event INTEGER NOT NULL, attempts INTEGER NOT NULL, next INTEGER NOT NULL,"
    " PRIMARY KEY (seq, hook)) WITHOUT ROWID;"
    "CREATE TABLE dead ("
    " seq INTEGER NOT NULL, hook BLOB NOT NULL, kind INTEGER NOT NULL, subject BLOB NOT NULL,"
    " event INTEGER NOT NULL, attempts INTEGER NOT NULL, at INTEGER NOT NULL,"
    " status INTEGER NOT NULL, why BLOB NOT NULL, output BLOB NOT NULL,"
    " PRIMARY KEY (seq, hook)) WITHOUT ROWID;"
    "CREATE INDEX dead_oldest ON dead (hook, at, seq);"
    "CREATE TABLE overflows (hook BLOB PRIMARY KEY, lost INTEGER NOT NULL) WITHOUT ROWID;"
    "CREATE TABLE held (" CHANGE_TABLE
    ");"
    "ALTER TABLE journal ADD COLUMN name BLOB NOT NULL DEFAULT x'';"
    "PRAGMA user_version = 2;";

bool assign_id(Database& db) {
    const std::string id = new_journal_id();
    Statement row(db.get(), "UPDATE journal SET name = ?1 WHERE id = 1");
    return row.bind(1, id).run();
}

bool insert_first_checkpoint(Database& db) {
    const Bytes no_members = history::encode_snapshot({});
    Statement row(db.get(), "INSERT INTO checkpoints (seq, view) VALUES (0, ?1)");
    return row.bind(1, no_members).run();
}

}  // namespace

std::optional<DbFault> migrate(Database& db, std::int64_t version) {
    static_assert(journal_version == 2, "a new version is one more step below");
    if (version == journal_version)
        return std::nullopt;
    store::Transaction transaction(db);
    bool ok = static_cast<bool>(transaction);
    if (version < 1)
        ok = ok && db.run(schema_1) && insert_first_checkpoint(db);
    ok = ok && db.run(schema_2) && assign_id(db) && transaction.commit();
    return ok ? std::nullopt : std::optional(db.fault());
}

std::string new_journal_id() {
    return hex16(os::random_number()) + hex16(os::random_number());
}

}  // namespace muster::journal
