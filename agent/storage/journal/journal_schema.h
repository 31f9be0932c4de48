// The schema of journal.db and its migrations (docs/internals/storage.md). Never edit a
// migration step that has been released. Internal to agent/storage/journal.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agent/storage/store/sqlite.h"

namespace muster::journal {

inline constexpr int journal_version = 2;

// Migrates the schema from `version` (0 for an empty file) to journal_version in one transaction.
std::optional<store::DbFault> migrate(store::Database& db, std::int64_t version);

// SQLite's integers are signed. These conversions preserve all 64 bits.
constexpr std::int64_t to_column(std::uint64_t number) {
    return static_cast<std::int64_t>(number);
}
constexpr std::uint64_t from_column(std::int64_t column) {
    return static_cast<std::uint64_t>(column);
}

// Returns 128 random bits from the operating system, in hex.
std::string new_journal_id();

}  // namespace muster::journal
