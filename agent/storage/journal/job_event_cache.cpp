#include "agent/storage/journal/job_event_cache.h"

#include <algorithm>

#include "agent/features/history/query.h"
#include "agent/storage/journal/journal_rows.h"
#include "agent/storage/journal/journal_schema.h"

namespace muster::journal {

bool JobEventCache::read(store::Database& db, const history::Extent& retained,
                         std::vector<history::Change>& out) {
    // The plus sign makes SQLite read the table from that change on, instead of the whole index.
    store::Statement row(db.get(),
                         "SELECT max(seq) FROM changes WHERE seq > ?1 AND kind IN (?2, ?3)"
                         " GROUP BY +subject, kind ORDER BY 1 DESC LIMIT ?4");
    row.bind(1, to_column(read_through_)).bind(4, to_column(history::max_page_size));
    row.bind(2, static_cast<std::int64_t>(history::Kind::JobClaimed));
    row.bind(3, static_cast<std::int64_t>(history::Kind::JobSkipped));
    std::vector<std::uint64_t> seqs;
    while (row.step())
        seqs.push_back(from_column(row.number(0)));
    std::reverse(seqs.begin(), seqs.end());
    std::vector<history::Change> later;
    if (row.failed() || !read_by_seq(db, seqs, later))
        return false;

    read_through_ = retained.newest;
    std::erase_if(events_, [&](const history::Change& event) {
        const auto replaces = [&](const history::Change& each) {
            return each.kind == event.kind && each.subject == event.subject;
        };
        return event.seq < retained.oldest || std::any_of(later.begin(), later.end(), replaces);
    });
    events_.insert(events_.end(), later.begin(), later.end());
    if (events_.size() > history::max_page_size)
        events_.erase(events_.begin(), events_.end() - history::max_page_size);
    out = events_;
    return true;
}

}  // namespace muster::journal
