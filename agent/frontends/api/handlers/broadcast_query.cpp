#include "agent/frontends/api/handlers/broadcast_query.h"

#include <algorithm>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/platform/format/duration.h"

namespace muster::api {

namespace {

// Four names of the maximum length, 128 bytes, always fit into a query.
constexpr std::size_t max_named_recipients = 4;
constexpr unsigned max_attempts = 2;

struct RunningBroadcast : BroadcastQuery {
    std::shared_ptr<const void> slot;
};

void send_attempt(MessagingBackend& messaging, const std::shared_ptr<RunningBroadcast>& running,
                  unsigned attempt) {
    if (running->before_send)
        running->before_send();
    const auto on_reply = [&messaging, running, attempt](const cluster::QueryReply& reply) {
        if (running->client.expired() || !running->done)
            return;
        if (reply.kind == cluster::QueryReply::Kind::Response)
            running->on_response(reply);
        const bool timed_out = reply.kind == cluster::QueryReply::Kind::Done;
        const NameSet& silent = running->silent();
        if (silent.empty() || (timed_out && attempt == max_attempts))
            return std::exchange(running->done, nullptr)({});
        if (!timed_out)
            return;
        if (silent.size() <= max_named_recipients)
            running->query.filter_nodes.assign_range(silent);
        send_attempt(messaging, running, attempt + 1);
    };
    const Result<cluster::LamportTime> ltime = messaging.query(running->query, on_reply);
    if (!ltime)
        std::exchange(running->done, nullptr)(attempt == 1 ? ltime.error() : Result<void>());
}

}  // namespace

Result<void> BroadcastQueries::check(Duration timeout, bool may_write) const {
    if (timeout < Duration::zero() || timeout > max_timeout)
        return Error{"the timeout must be from 0 to " + format::duration_to_string(max_timeout)};
    if (slot_.use_count() > (may_write ? max_running : max_running_for_readers))
        return Error{"too many ring-status and trace requests are running; retry in a minute"};
    return {};
}

void BroadcastQueries::start(BroadcastQuery query) {
    if (query.silent().empty())
        return query.done({});
    if (query.query.timeout > Duration::zero())
        query.query.timeout = std::max(query.query.timeout, min_timeout);
    send_attempt(backend_->messaging,
                 std::make_shared<RunningBroadcast>(RunningBroadcast{std::move(query), slot_}), 1);
}

BroadcastQueries::AliveMembers BroadcastQueries::alive_members() const {
    std::vector<MemberView> members;
    backend_->members.list(members);
    AliveMembers alive;
    for (const MemberView& member : members) {
        if (member.status != cluster::Status::Alive)
            continue;
        const bool is_musterd = cluster::has_muster_tag(cluster::decode_tags(member.tags));
        (is_musterd ? alive.musterds : alive.others).emplace(member.name);
    }
    return alive;
}

}  // namespace muster::api
