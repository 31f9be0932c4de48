#include "agent/core/cluster/queries/outgoing_queries.h"

#include "swim/base/assert.h"

namespace muster::cluster {

namespace {

// Leaves room for responses from members that join while the query is open.
std::size_t max_responses(const OutgoingQuery& query) {
    constexpr std::size_t joining_members = 64;
    return 2 * query.members + joining_members;
}

}  // namespace

void OutgoingQueries::add(const OutgoingQuery& query) {
    const bool inserted = queries_.emplace(query.ltime, Open{query, {}, {}, {}}).second;
    MUSTER_ASSERT(inserted);
    deadlines_.emplace(query.deadline, query.ltime);
}

void OutgoingQueries::close(LamportTime ltime) {
    if (const auto found = queries_.find(ltime); found != queries_.end()) {
        deadlines_.erase({found->second.query.deadline, ltime});
        queries_.erase(found);
    }
}

OutgoingQueries::Match OutgoingQueries::match(TimePoint now, const QueryResponse& response) {
    const auto found = queries_.find(response.ltime);
    if (found == queries_.end() || now >= found->second.query.deadline)
        return {Verdict::Unknown, nullptr};
    Open& open = found->second;
    if (response.id - open.query.id > open.query.retries)
        return {Verdict::Mismatch, nullptr};
    const bool ack = (response.flags & response_is_ack) != 0;
    if (ack && !open.query.wants_acks)
        return {Verdict::UnrequestedAck, nullptr};
    const bool outcome = !ack && (response.flags & response_is_outcome) != 0;
    Names& names = ack ? open.acked : outcome ? open.declined : open.responded;
    if (!outcome && names.contains(response.from))
        return {Verdict::Duplicate, nullptr};
    if (names.size() >= max_responses(open.query))
        return {Verdict::TooMany, nullptr};
    names.emplace(response.from);
    return {Verdict::Accepted, &open.query};
}

bool OutgoingQueries::contains(LamportTime ltime, std::uint32_t id) const {
    const auto found = queries_.find(ltime);
    return found != queries_.end() && found->second.query.id == id;
}

std::vector<OutgoingQuery> OutgoingQueries::expire(TimePoint now) {
    std::vector<OutgoingQuery> ended;
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
        const LamportTime ltime = deadlines_.begin()->second;
        ended.push_back(queries_.at(ltime).query);
        close(ltime);
    }
    return ended;
}

TimePoint OutgoingQueries::next_deadline() const {
    return deadlines_.empty() ? never : deadlines_.begin()->first;
}

}  // namespace muster::cluster
