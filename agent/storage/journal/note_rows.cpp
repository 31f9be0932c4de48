#include "agent/storage/journal/note_rows.h"

#include "agent/features/history/change.h"
#include "agent/storage/journal/journal_schema.h"

namespace muster::journal {

using history::Note;
using history::NoteKind;
using store::Database;
using store::Statement;

namespace {

// The table is named after its first use, and so are its columns: `state` is the note's kind, and
// `term` is the length of a stall in nanoseconds if the kind is Resumed. Only note_from() and
// insert_note() know this.
StoredNote note_from(const Statement& row) {
    StoredNote note;
    note.next = from_column(row.number(0));
    note.wall_ns = row.number(1);
    note.kind = static_cast<NoteKind>(row.number(2));
    note.leader = row.bytes(3);
    if (note.kind == NoteKind::Resumed)
        note.stall = Duration(row.number(4));
    else
        note.term = from_column(row.number(4));
    return note;
}

bool insert_note(Database& db, const Note& note, std::uint64_t next) {
    Statement row(db.get(), "INSERT INTO leaders VALUES (NULL, ?1, ?2, ?3, ?4, ?5)");
    row.bind(1, to_column(next)).bind(2, note.wall_ns);
    row.bind(3, static_cast<std::int64_t>(note.kind)).bind(4, note.leader);
    row.bind(5, note.kind == NoteKind::Resumed ? note.stall.count() : to_column(note.term));
    return row.run();
}

// A run of 0.5.10 writes no notes. After a crash and a downgrade, the last noted leader would
// therefore outlast its run. This adds the notes of that run's start, so that no view has to search
// the changes for it.
bool note_unnoted_start(Database& db) {
    NoteCursor notes(db, {NoteKind::Starting, NoteKind::Leader, NoteKind::Stopped});
    const std::optional<StoredNote> last = notes.read();
    if (!last || last->kind != NoteKind::Leader)
        return !notes.failed();
    Statement start(db.get(),
                    "SELECT seq, wall FROM changes WHERE seq >= ?1 AND kind = ?2"
                    " ORDER BY seq LIMIT 1");
    start.bind(1, to_column(last->next)).bind(2, static_cast<std::int64_t>(history::Kind::Start));
    if (!start.step())
        return !start.failed();
    const std::uint64_t seq = from_column(start.number(0));
    return insert_note(db, {.kind = NoteKind::Starting, .wall_ns = start.number(1)}, seq) &&
           insert_note(db, {.kind = NoteKind::Looked, .wall_ns = start.number(1)}, seq + 1);
}

}  // namespace

NoteCursor::NoteCursor(Database& db, std::initializer_list<NoteKind> kinds, std::uint64_t last)
    : has_table_(has_table(db, "leaders")) {
    if (!has_table_.value_or(false))
        return;
    std::uint64_t bits = 0;
    for (const NoteKind kind : kinds)
        bits |= std::uint64_t{1} << static_cast<unsigned>(kind);
    rows_.emplace(db.get(),
                  "SELECT seq, wall, state, leader, term FROM leaders"
                  " WHERE seq <= ?1 AND (1 << state) & ?2 ORDER BY id DESC");
    rows_->bind(1, to_column(last)).bind(2, to_column(bits));
}

std::optional<StoredNote> NoteCursor::read() {
    if (!rows_ || !rows_->step())
        return std::nullopt;
    return note_from(*rows_);
}

bool write_note(Database& db, const Note& note, std::uint64_t next) {
    if (!db.run("CREATE TABLE IF NOT EXISTS leaders (id INTEGER PRIMARY KEY, seq INTEGER NOT NULL,"
                " wall INTEGER NOT NULL, state INTEGER NOT NULL, leader BLOB NOT NULL,"
                " term INTEGER NOT NULL)") ||
        (note.kind == NoteKind::Starting && !note_unnoted_start(db)) ||
        !insert_note(db, note, next)) {
        return false;
    }
    Statement prune(db.get(), "DELETE FROM leaders WHERE id <= (SELECT max(id) FROM leaders) - ?1");
    return prune.bind(1, max_notes).run();
}

std::optional<std::uint64_t> trim_notes(Database& db, std::uint64_t max_size) {
    constexpr std::uint64_t row_overhead = 28;  // the numbers, and SQLite's header of a row
    const std::optional<bool> has_notes = has_table(db, "leaders");
    if (!has_notes.has_value())
        return std::nullopt;
    std::uint64_t size = 0;
    if (!*has_notes)
        return size;
    Statement row(db.get(), "SELECT id, length(leader) FROM leaders ORDER BY id DESC");
    while (row.step()) {
        const std::uint64_t row_size = row_overhead + from_column(row.number(1));
        if (size + row_size > max_size) {
            Statement older(db.get(), "DELETE FROM leaders WHERE id <= ?1");
            older.bind(1, row.number(0));
            row.reset();
            return older.run() ? std::optional(size) : std::nullopt;
        }
        size += row_size;
    }
    return row.failed() ? std::nullopt : std::optional(size);
}

}  // namespace muster::journal
