#include "agent/storage/journal/extra_rows.h"

namespace muster::journal {

bool ExtraRows::read(BytesView member, Bytes& extras) {
    if (!has_table_.has_value())
        has_table_ = store::has_table(db_, "extra_instances");
    if (has_table_ != true)
        return has_table_.has_value();
    store::Statement row(db_, "SELECT instances FROM extra_instances WHERE member = ?1");
    if (row.bind(1, member).step())
        extras = row.bytes(0);
    return !row.failed();
}

bool ExtraRows::write(BytesView member, BytesView extras) {
    if (!has_table_.value_or(false) &&
        !db_.run("CREATE TABLE IF NOT EXISTS extra_instances (member BLOB PRIMARY KEY, instances "
                 "BLOB NOT NULL)")) {
        return false;
    }
    has_table_ = true;
    if (extras.empty()) {
        return store::Statement(db_, "DELETE FROM extra_instances WHERE member = ?1")
            .bind(1, member)
            .run();
    }
    store::Statement row(db_, "INSERT OR REPLACE INTO extra_instances VALUES (?1, ?2)");
    return row.bind(1, member).bind(2, extras).run();
}

}  // namespace muster::journal
