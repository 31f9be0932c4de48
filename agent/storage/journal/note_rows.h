// Reads and writes the notes (agent/features/history/note.h). Functions that return bool return
// false on failure. Internal to JournalDb.
//
// Their table, `leaders`, is created by the first note. It is outside the versioned schema, so that
// older releases can still open the journal.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <limits>
#include <optional>

#include "agent/features/history/note.h"
#include "agent/storage/store/sqlite.h"

namespace muster::journal {

// A leader that comes and goes may cause no change, so retention would not bound the notes.
inline constexpr std::int64_t max_notes = 4096;

struct StoredNote : history::Note {
    std::uint64_t next = 0;  // the number of the change that follows the note
};

// Reads the notes of some kinds, beginning with the newest.
class NoteCursor {
public:
    // Skips the notes that come after change `last`.
    NoteCursor(store::Database& db, std::initializer_list<history::NoteKind> kinds,
               std::uint64_t last = std::uint64_t{std::numeric_limits<std::int64_t>::max()});

    // Returns nullopt at the end, or on failure.
    std::optional<StoredNote> read();
    bool failed() const { return rows_ ? rows_->failed() : !has_table_.has_value(); }

private:
    const std::optional<bool> has_table_;
    std::optional<store::Statement> rows_;
};

// `next` is the number of the change that follows the note.
bool write_note(store::Database& db, const history::Note& note, std::uint64_t next);
// Deletes the oldest notes until the rest take at most `max_size` bytes. Returns the size of the
// rest, or nullopt on failure. Sizes are estimates.
std::optional<std::uint64_t> trim_notes(store::Database& db, std::uint64_t max_size);

}  // namespace muster::journal
