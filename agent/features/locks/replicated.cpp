#include "agent/features/locks/replicated.h"

#include <algorithm>
#include <string>
#include <utility>

#include "swim/base/assert.h"

namespace muster::locks {

namespace {

// Returns the limit that `next` exceeds, or None (docs/internals/locks.md, rule 13).
Reason exceeded_limit(const Extension& next, const election::Record& record) {
    if (next.kept.size() > max_kept)
        return Reason::TooManyKept;
    if (next.jobs.size() > max_jobs)
        return Reason::TooManyJobs;
    const bool has_room =
        next.annex == AnnexMode::Enabled ||
        (next.kept.size() <= max_kept_in_record && next.jobs.size() <= max_jobs_in_record &&
         size_with_extension(record, next) <=
             std::max(max_record_bytes, election::greatest_size(record)));
    return has_room ? Reason::None : Reason::RecordFull;
}

}  // namespace

std::uint32_t Replicated::cover_ms(std::size_t bucket) const {
    return 1000U *
           std::min({committed_.covers[bucket], proposed_.covers[bucket], wanted_.covers[bucket]});
}

bool Replicated::is_settled(const KeptHold& hold) const {
    const auto all = versions();
    return std::ranges::all_of(all, [&hold](const Extension* version) {
        return std::ranges::contains(version->kept, hold);
    });
}

bool Replicated::is_settled(const Job& job) const {
    const auto entry = [&job](const Extension& version) {
        const Job* found = find_job(version.jobs, job);
        return found == nullptr ? Job{} : *found;
    };
    return entry(committed_) == entry(proposed_) && entry(proposed_) == entry(wanted_);
}

std::vector<KeptHold> Replicated::kept_anywhere(BytesView name) const {
    std::vector<KeptHold> holds;
    for (const Extension* version : versions()) {
        for (const KeptHold& hold : version->kept)
            if (hold.name == name)
                holds.push_back(hold);
    }
    return holds;
}

bool Replicated::want(Extension next, const election::Record& record, std::size_t max_size) {
    const std::size_t size = size_with_extension(record, next);
    if (size > std::max(max_size, election::greatest_size(record)))
        return false;
    wanted_ = std::move(next);
    has_changes_ = wanted_ != proposed_;
    return true;
}

Reason Replicated::want_more(Extension next, const election::Record& record,
                             const VoterClocks& clocks) {
    if (exceeded_limit(next, record) != Reason::None) {
        remove_abandoned_jobs(clocks, next.jobs);
        const Reason limit = exceeded_limit(next, record);
        if (limit == Reason::RecordFull && next.annex == AnnexMode::WhenNeeded && annex_supported_)
            next.annex = AnnexMode::Enabled;
        else if (limit != Reason::None)
            return limit;
    }
    return want(std::move(next), record, election::max_record_size) ? Reason::None
                                                                    : Reason::RecordFull;
}

Result<void> Replicated::want_annex(const election::Record& record) {
    if (!record.annex && !annex_supported_)
        return Error{"a voter is down or cannot store the annex (see `muster voters list`)"};
    Extension next = wanted_;
    next.annex = AnnexMode::Enabled;
    if (!want(std::move(next), record, election::max_record_size))
        return Error{"the voters' record is full: use fewer --once keys or shorter voter names"};
    return {};
}

std::optional<election::Record> Replicated::propose(const election::Record& record) {
    election::Record next = with_extension(record, wanted_);
    has_changes_ = false;
    const bool too_large =
        !election::fits(next) && election::greatest_size(next) > election::greatest_size(record);
    if (too_large || (next.annex && !record.annex && !annex_supported_)) {
        wanted_ = proposed_;
        return std::nullopt;
    }
    proposed_ = wanted_;
    in_flight_ = election::Key{record.key.term, record.key.index + 1};
    return next;
}

bool Replicated::on_committed(election::Key key) {
    if (!in_flight_ || key < *in_flight_)
        return false;
    in_flight_.reset();
    committed_ = proposed_;
    return true;
}

void Replicated::check() const {
    MUSTER_ASSERT(has_changes_ == (wanted_ != proposed_));
    MUSTER_ASSERT(in_flight_ || committed_ == proposed_);
    // Every other version was once the wanted one. No slot is kept twice in it.
    std::vector<std::pair<BytesView, std::uint32_t>> slots;
    slots.reserve(wanted_.kept.size());
    for (const KeptHold& hold : wanted_.kept)
        slots.emplace_back(hold.name, hold.slot);
    std::ranges::sort(slots);
    MUSTER_ASSERT(std::ranges::adjacent_find(slots) == slots.end());
}

}  // namespace muster::locks
