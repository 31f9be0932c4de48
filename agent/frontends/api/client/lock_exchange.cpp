#include "agent/frontends/api/client/lock_exchange.h"

#include <chrono>

#include "swim/base/hex.h"
#include "swim/base/integers.h"

namespace muster::api {

namespace {

LockRequest to_lock_request(const locks::Hold& hold) {
    return {.name = hold.name,
            .id = hold.id,
            .limit = hold.limit,
            .ttl = std::chrono::milliseconds(hold.ttl_ms),
            .wait = hold.wait,
            .place = hold.place,
            .token = hold.token,
            .slot = hold.slot,
            .cluster = hold.cluster == election::no_cluster
                           ? Bytes()
                           : hex16(static_cast<std::uint64_t>(hold.cluster))};
}

locks::Reply to_holder_reply(const LockReply& read) {
    using locks::Reason;
    using locks::State;
    locks::Reply reply;  // an unknown state counts as Unavailable, which never extends a lease
    for (const State state :
         {State::Held, State::Waiting, State::Lost, State::Kept, State::Released}) {
        if (read.state == state)
            reply.state = state;
    }
    for (const Reason reason : {Reason::Full, Reason::Grace, Reason::Commit, Reason::Revoked})
        if (read.reason == to_string(reason))
            reply.reason = reason;
    if (reply.state == State::Unavailable)
        reply.error = read.reason;
    if (reply.reason == Reason::Revoked)
        reply.error = "an operator has revoked it";
    reply.place = read.place;
    reply.token = read.token;
    reply.slot = static_cast<std::uint32_t>(read.slot);
    reply.cluster =
        election::ClusterId{leading_integer<std::uint64_t>(read.cluster, 16).value_or(0)};
    reply.ttl_ms = static_cast<std::uint32_t>(read.ttl / std::chrono::milliseconds(1));
    reply.grace_ms = static_cast<std::uint32_t>(read.grace / std::chrono::milliseconds(1));
    return reply;
}

Result<Outcome<LockReply>> send_lock_request(Client& client, const locks::Request& request,
                                             const CallOptions& options) {
    if (const auto* hold = std::get_if<locks::Hold>(&request))
        return client.exchange(commands::lock_hold, to_lock_request(*hold), options);
    if (const auto* keep = std::get_if<locks::Keep>(&request))
        return client.exchange(commands::lock_keep, to_lock_request(keep->hold), options);
    const auto& release = std::get<locks::Release>(request);
    return client.exchange(commands::lock_release, {.name = release.name, .id = release.id},
                           options);
}

locks::Reply lock_refusal(std::string error) {
    locks::Reply reply;
    reply.state = locks::State::Refused;
    reply.error = std::move(error);
    return reply;
}

}  // namespace

Result<locks::Reply> exchange_lock(Client& client, const locks::Request& request,
                                   Deadline deadline) {
    const auto outcome = send_lock_request(client, request, {.deadline = deadline});
    if (!outcome)
        return outcome.error();
    if (!outcome->error)
        return to_holder_reply(outcome->reply);
    return lock_refusal(outcome->error->text);
}

}  // namespace muster::api
