#include "agent/storage/journal/job_event_cache.h"

#include <algorithm>
#include <optional>

#include "agent/features/history/query.h"
#include "agent/storage/journal/journal_rows.h"
#include "agent/storage/journal/journal_schema.h"

namespace muster::journal {

bool JobEventCache::read(store::Database& db, const history::Extent& retained,
                         std::vector<history::Change>& out) {
    store::Statement row(
        db.get(), "SELECT seq, subject, kind FROM changes WHERE seq > ?1 AND kind IN (?2, ?3)");
    row.bind(1, to_column(read_through_));
    row.bind(2, static_cast<std::int64_t>(history::Kind::JobClaimed));
    row.bind(3, static_cast<std::int64_t>(history::Kind::JobSkipped));
    std::optional<std::vector<std::uint64_t>> seqs = last_of_groups(row, 2);
    if (seqs && seqs->size() > history::max_page_size)
        seqs->erase(seqs->begin(), seqs->end() - history::max_page_size);
    std::vector<history::Change> later;
    if (!seqs || !read_by_seq(db, *seqs, later))
        return false;

    read_through_ = retained.newest;
    std::erase_if(events_, [&](const history::Change& event) {
        const auto replaces = [&](const history::Change& each) {
            return each.kind == event.kind && each.subject == event.subject;
        };
        return event.seq < retained.oldest || std::ranges::any_of(later, replaces);
    });
    events_.append_range(later);
    if (events_.size() > history::max_page_size)
        events_.erase(events_.begin(), events_.end() - history::max_page_size);
    out = events_;
    return true;
}

}  // namespace muster::journal
