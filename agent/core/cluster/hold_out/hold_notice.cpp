#include "agent/core/cluster/hold_out/hold_notice.h"

#include <algorithm>

#include "agent/core/cluster/config.h"
#include "agent/core/cluster/queries/internal_queries.h"
#include "agent/core/cluster/queries/query_filters.h"
#include "swim/base/hash.h"

namespace muster::cluster {
namespace {

std::uint64_t watcher_rank(BytesView member, BytesView candidate) {
    return xxh3_64(Bytes(member).append(1, '\0').append(candidate));
}

}  // namespace

// The Lamport time is zero, so that a notice does not advance the query clock.
Bytes encode_hold_notice(const HoldNotice& notice, const Endpoint& from) {
    QueryRequest spec;
    spec.filter_tags = {known_query_filter()};
    const Result<std::vector<Bytes>> filters = encode_filters(spec);
    const Bytes payload = Bytes(1, static_cast<char>(notice.reason)).append(notice.member);
    Query query;
    query.ip = from.ip();
    query.port = from.port();
    query.filters.assign_range(*filters);
    query.flags = query_is_not_rebroadcast;
    query.name = hold_query;
    query.payload = payload;
    query.source = notice.watcher;
    query.timeout = notice.remaining;
    Bytes message;
    encode(query, message);
    return message;
}

std::optional<HoldNotice> decode_hold_notice(const Query& query) {
    const BytesView payload = query.payload.value_or(BytesView());
    if (query.name != hold_query || (query.flags & query_is_not_rebroadcast) == 0 ||
        payload.empty()) {
        return std::nullopt;
    }
    // A reason from a later version still means that the member is held.
    const auto reason = static_cast<HoldReason>(octet(payload.front()));
    return HoldNotice{query.source, payload.substr(1),
                      reason <= HoldReason::CrashLoop ? reason : HoldReason::Returned,
                      std::clamp(query.timeout, Duration::zero(), max_hold_time)};
}

bool is_live_musterd(const Member& member) {
    return member.status == Status::Alive && has_muster_tag(decode_tags(member.meta));
}

bool is_watcher(const Members& members, BytesView member, BytesView candidate) {
    const std::uint64_t rank = watcher_rank(member, candidate);
    std::size_t before = 0;
    for (const auto& [name, other] : members.table()) {
        if (name != member && watcher_rank(member, name) < rank && is_live_musterd(other) &&
            ++before == max_watchers) {
            return false;
        }
    }
    return true;
}

std::size_t count_watchers(const Members& members, BytesView member) {
    std::size_t count = 0;
    for (const auto& [name, other] : members.table())
        if (name != member && is_live_musterd(other) && ++count == max_watchers)
            break;
    return count;
}

}  // namespace muster::cluster
