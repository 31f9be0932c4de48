#include "agent/core/cluster/queries/incoming_queries.h"

#include <iterator>

namespace muster::cluster {

QueryHandle IncomingQueries::add(IncomingQueryState query) {
    deadlines_.emplace(query.deadline, ++last_);
    queries_.emplace(last_, std::move(query));
    if (queries_.size() > max_size_) {
        const auto latest = std::prev(deadlines_.end());
        queries_.erase(latest->second);
        deadlines_.erase(latest);
    }
    return last_;
}

IncomingQueryState* IncomingQueries::find(QueryHandle handle) {
    const auto found = queries_.find(handle);
    return found != queries_.end() ? &found->second : nullptr;
}

void IncomingQueries::expire(TimePoint now) {
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
        queries_.erase(deadlines_.begin()->second);
        deadlines_.erase(deadlines_.begin());
    }
}

TimePoint IncomingQueries::next_deadline() const {
    return deadlines_.empty() ? never : deadlines_.begin()->first;
}

}  // namespace muster::cluster
