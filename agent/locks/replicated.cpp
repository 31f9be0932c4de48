#include "agent/locks/replicated.h"

#include <algorithm>
#include <utility>

#include "agent/locks/jobs.h"

namespace muster::locks {

std::uint32_t Replicated::cover_ms(std::size_t bucket) const {
    return 1000U *
           std::min({committed_.covers[bucket], proposed_.covers[bucket], wanted_.covers[bucket]});
}

bool Replicated::is_settled(const KeptHold& hold) const {
    const auto all = versions();
    return std::all_of(all.begin(), all.end(), [&hold](const Extension* version) {
        return std::find(version->kept.begin(), version->kept.end(), hold) != version->kept.end();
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
    const std::size_t size = election::greatest_size(with_extension(record, next));
    if (size > std::max(max_size, election::greatest_size(record)))
        return false;
    wanted_ = std::move(next);
    return true;
}

std::optional<election::Record> Replicated::propose(const election::Record& record) {
    election::Record next = with_extension(record, wanted_);
    if (!election::fits(next) && election::greatest_size(next) > election::greatest_size(record)) {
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

}  // namespace muster::locks
