#include "agent/api/server/inquiry.h"

#include <algorithm>
#include <utility>

#include "agent/api/server/server.h"
#include "agent/cluster/muster_tag.h"
#include "agent/format/duration.h"

namespace muster::api {

namespace {

// Names that fit a query beside its frame, whatever their length (at most 128 bytes: four are 512).
constexpr std::size_t most_asked_by_name = 4;
constexpr unsigned askings = 2;

void ask(Backend& backend, const std::shared_ptr<Inquiry>& inquiry, unsigned asking) {
    if (inquiry->begin)
        inquiry->begin();
    const auto answered = [&backend, inquiry, asking](const cluster::QueryReply& answer) {
        if (inquiry->client.expired() || !inquiry->done)
            return;
        if (answer.kind == cluster::QueryReply::Kind::Response)
            inquiry->take(answer);
        const bool over = answer.kind == cluster::QueryReply::Kind::Done;
        const std::set<Bytes, std::less<>>& silent = inquiry->silent();
        if (silent.empty() || (over && asking == askings))
            return std::exchange(inquiry->done, nullptr)({});
        if (!over)
            return;
        if (silent.size() <= most_asked_by_name)
            inquiry->query.filter_nodes.assign(silent.begin(), silent.end());
        ask(backend, inquiry, asking + 1);
    };
    const Result<cluster::LamportTime> ltime = backend.messaging.query(inquiry->query, answered);
    if (!ltime)
        std::exchange(inquiry->done, nullptr)(asking == 1 ? ltime.error().text : Bytes());
}

}  // namespace

void inquire(Backend& backend, Inquiry inquiry) {
    if (inquiry.silent().empty())
        return inquiry.done({});
    if (inquiry.query.timeout > Duration::zero())
        inquiry.query.timeout = std::max(inquiry.query.timeout, least_inquiry_timeout);
    ask(backend, std::make_shared<Inquiry>(std::move(inquiry)), 1);
}

std::string inquiry_refusal(const ServerStats& stats, Duration timeout, bool may_change) {
    if (timeout < Duration::zero() || timeout > max_inquiry_timeout)
        return "the timeout of this question is at most " +
               format::duration_to_string(max_inquiry_timeout);
    if (stats.inquiries.use_count() > (may_change ? max_inquiries : max_readers_inquiries))
        return "too many questions to all agents are under way: ask again in a minute";
    return {};
}

Hearers hearers(const Backend& backend) {
    std::vector<MemberView> members;
    backend.members.list(members);
    Hearers all;
    for (const MemberView& member : members) {
        if (member.status != cluster::Status::Alive)
            continue;
        const bool is_ours = cluster::has_muster_tag(cluster::decode_tags(member.tags));
        (is_ours ? all.musterds : all.others).emplace(member.name);
    }
    return all;
}

}  // namespace muster::api
