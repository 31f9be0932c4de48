#include "agent/storage/store/registration_rows.h"

#include <algorithm>

#include "agent/features/services/description.h"

namespace muster::store {

bool read_registrations(Database& db, Snapshot& snapshot) {
    if (const auto exists = has_table(db, "registrations"); exists != true)
        return exists.has_value();
    Statement row(db.get(), "SELECT json FROM registrations LIMIT ?1");
    row.bind(1, static_cast<std::int64_t>(services::max_instances));
    snapshot.registrations.emplace();
    while (row.step())
        snapshot.registrations->emplace_back(row.bytes(0));
    return !row.failed();
}

bool write_registrations(Database& db, const Snapshot& snapshot) {
    if (!snapshot.registrations)
        return true;
    if (!db.run("CREATE TABLE IF NOT EXISTS registrations (json BLOB NOT NULL);"
                "DELETE FROM registrations")) {
        return false;
    }
    Statement row(db.get(), "INSERT INTO registrations (json) VALUES (?1)");
    return std::ranges::all_of(*snapshot.registrations,
                               [&row](const Bytes& json) { return row.bind(1, json).run(); });
}

}  // namespace muster::store
