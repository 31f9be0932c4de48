#include "agent/frontends/api/server/pending_queries.h"

#include <algorithm>

namespace muster::api {

std::uint64_t PendingQueries::add(cluster::QueryHandle handle) {
    if (handles_.size() >= max_kept) {
        const auto answered =
            std::ranges::find_if(handles_, [](const auto& each) { return each.second.answered; });
        handles_.erase(answered != handles_.end() ? answered : handles_.begin());
    }
    handles_.emplace(++last_id_, Pending{handle});
    return last_id_;
}

std::optional<cluster::QueryHandle> PendingQueries::find(std::uint64_t id) const {
    const auto found = handles_.find(id);
    if (found == handles_.end())
        return std::nullopt;
    return found->second.handle;
}

void PendingQueries::note_answered(std::uint64_t id) {
    if (const auto found = handles_.find(id); found != handles_.end())
        found->second.answered = true;
}

}  // namespace muster::api
