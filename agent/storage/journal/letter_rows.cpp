#include "agent/storage/journal/letter_rows.h"

#include <string>

#include "agent/features/history/overtaking.h"
#include "agent/storage/journal/journal_rows.h"
#include "agent/storage/journal/journal_schema.h"

namespace muster::journal {

bool LetterReader::read(std::uint64_t seq, std::optional<Letter>& out) {
    std::vector<history::Change> own;
    if (!read_by_seq(db_, {seq}, own))
        return false;
    if (own.empty())
        return true;
    const history::Change& letter = own.front();
    const history::Related related = history::related_to(letter.kind);
    const auto [entry, is_new] =
        related_.try_emplace({related.kinds, related.has_same_subject ? letter.subject : Bytes()});
    out = {letter, &entry->second};
    if (!is_new || related.kinds == 0)
        return true;

    // Of the changes that neither a filter nor the rules can tell apart, only the last one matters.
    std::string sql =
        "SELECT seq, kind, ip, port, tags, tags_before, tags_before IS NULL, payload"
        " FROM (SELECT * FROM changes UNION ALL SELECT * FROM held) WHERE (?1 >> kind) & 1";
    sql += related.has_same_subject ? " AND subject = ?2" : "";
    store::Statement row(db_.get(), sql.c_str());
    row.bind(1, to_column(related.kinds));
    if (related.has_same_subject)
        row.bind(2, letter.subject);
    // Only a service event's payload, the last column, counts.
    const auto seqs = last_of_groups(row, history::is_service_event(letter.kind) ? 7 : 6);
    return seqs && read_by_seq(db_, *seqs, entry->second);
}

}  // namespace muster::journal
