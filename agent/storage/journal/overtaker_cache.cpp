#include "agent/storage/journal/overtaker_cache.h"

#include <algorithm>
#include <string>

#include "agent/features/history/overtaking.h"
#include "agent/storage/journal/journal_rows.h"
#include "agent/storage/journal/journal_schema.h"

namespace muster::journal {

bool OvertakerCache::mark(store::Database& db, std::uint64_t newest,
                          std::vector<history::DeadLetter>& letters) {
    std::vector<std::uint64_t> seqs(letters.size());
    std::transform(letters.begin(), letters.end(), seqs.begin(),
                   [](const history::DeadLetter& letter) { return letter.delivery.seq; });
    seqs.erase(std::unique(seqs.begin(), seqs.end()), seqs.end());
    std::vector<history::Change> changes;
    if (!read_by_seq(db, seqs, changes))
        return false;
    std::map<std::uint64_t, history::Kind> overtaken;  // by the letter's change
    for (const history::Change& change : changes) {
        Latest& latest = latest_[key_of(change)];
        if (latest.read_through < newest && !catch_up(db, change, latest))
            return false;
        latest.read_through = newest;
        if (latest.seq > change.seq)
            overtaken[change.seq] = latest.kind;
    }
    for (history::DeadLetter& letter : letters)
        if (const auto found = overtaken.find(letter.delivery.seq); found != overtaken.end())
            letter.overtaken_by = found->second;
    return true;
}

void OvertakerCache::drop_unused(std::uint64_t newest) {
    std::erase_if(latest_, [&](const auto& each) { return each.second.read_through < newest; });
}

OvertakerCache::Key OvertakerCache::key_of(const history::Change& letter) {
    const history::Related related = history::overtaking(letter.kind);
    return {related.kinds, related.has_same_subject ? letter.subject : Bytes(),
            history::is_service_event(letter.kind)
                ? letter.endpoint.plain().to_string() + ' ' + letter.payload
                : Bytes()};
}

// Reads backwards from the newest change. For a new key, that ends at the letter's own change at
// the latest.
bool OvertakerCache::catch_up(store::Database& db, history::Change letter, Latest& latest) {
    const history::Related related = history::overtaking(letter.kind);
    if (related.kinds == 0)
        return true;
    letter.seq = 0;  // the result must also serve older letters
    const std::string where = std::string(" WHERE seq > ?1 AND (?2 >> kind) & 1") +
                              (related.has_same_subject ? " AND subject = ?3" : "");
    const std::string sql = "SELECT seq FROM changes" + where + " UNION ALL SELECT seq FROM held" +
                            where + " ORDER BY 1 DESC";
    store::Statement row(db, sql.c_str());
    row.bind(1, to_column(latest.read_through)).bind(2, to_column(related.kinds));
    if (related.has_same_subject)
        row.bind(3, letter.subject);
    while (row.step()) {
        std::vector<history::Change> later;
        if (!read_by_seq(db, {from_column(row.number(0))}, later))
            return false;
        if (!later.empty() && history::overtakes(later.front(), letter)) {
            latest.seq = later.front().seq;
            latest.kind = later.front().kind;
            return true;
        }
    }
    return !row.failed();
}

}  // namespace muster::journal
