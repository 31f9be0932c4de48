#include "agent/features/remote/driver/remote_driver.h"

#include <algorithm>
#include <utility>

#include "agent/core/cluster/cluster.h"
#include "agent/core/cluster/tags/muster_tag.h"
#include "swim/swim.h"

namespace muster {

namespace {

constexpr Duration remote_stream_timeout = std::chrono::seconds(3);
constexpr Duration first_remote_pause = std::chrono::milliseconds(1);
constexpr Duration longest_remote_pause = std::chrono::milliseconds(500);
constexpr unsigned max_remote_failures = 3;

Bytes stream_payload(BytesView message) {
    Bytes bytes;
    swim::encode_stream_user(message, bytes);
    return bytes;
}

}  // namespace

void RemoteDriver::Outgoing::fail(const std::string& error) {
    reply =
        remote::Reply{.error = error + (ticket != 0 ? "; it may have received the request" : "")};
}

void RemoteDriver::Outgoing::repeat_later(TimePoint now) {
    pause = std::clamp(2 * pause, first_remote_pause, longest_remote_pause);
    send_at = std::min(now + pause, deadline);
}

// A member that is held out is listed as failed, but can be reached.
Result<Endpoint> RemoteDriver::address_of(const Bytes& name) const {
    const cluster::Member* member = core_.cluster.members().find(name);
    if (member == nullptr)
        return Error{"there is no such member (see `muster members`)"};
    if (const swim::Member* peer = core_.swim.table().find(name);
        peer == nullptr || !peer->is_live()) {
        return Error{member->status == cluster::Status::Left ? "it has left"
                                                             : "it is listed as failed"};
    }
    if (!cluster::has_muster_tag(cluster::decode_tags(member->meta)))
        return Error{"it is a Serf agent, which cannot answer"};
    return member->endpoint;
}

void RemoteDriver::call(TimePoint now, RequestId request, remote::Call call, Effects& effects) {
    const Result<Endpoint> address = address_of(call.member);
    if (!address)
        return effects.remote_replies.push_back({request, address.error().text});
    const TimePoint deadline = now + call.timeout;
    outgoing_.emplace(request, Outgoing{std::move(call), *address, random_.next(), deadline, now});
}

void RemoteDriver::finish(TimePoint /*now*/, std::uint64_t ticket, Bytes result,
                          Effects& /*effects*/) {
    callee_.finish(ticket, std::move(result));
}

Bytes RemoteDriver::serve(TimePoint now, BytesView payload, Effects& effects) {
    const std::optional<remote::Request> request = remote::decode_request(payload);
    if (!request) {
        core_.swim.count_rejected(swim::RejectReason::Body);
        return {};
    }
    return stream_payload(remote::encode(callee_.receive(now, *request, effects.remote_calls)));
}

bool RemoteDriver::receive_stream(TimePoint now, swim::StreamId id,
                                  const swim::StreamMessage& message, Effects& effects) {
    const auto* user = std::get_if<swim::User>(&message);
    const BytesView payload = user != nullptr ? user->payload : BytesView();
    if (id.inbound && payload.starts_with(remote::message_type)) {
        effects.wire.replies.push_back({id, serve(now, payload, effects), swim::MessageType::User});
        return true;
    }
    const auto stream = streams_.extract(id);
    if (!stream)
        return false;
    Outgoing& outgoing = outgoing_.at(stream.mapped());
    const std::optional<remote::Response> response = remote::decode_response(payload);
    outgoing.failures = 0;
    if (const auto* error = std::get_if<swim::RemoteError>(&message)) {
        outgoing.fail("it rejected the request: " + std::string(error->text));
    } else if (!response || response->id != outgoing.id) {
        outgoing.fail("its response is not valid");
    } else if (response->state == remote::Response::State::Refused) {
        outgoing.fail(std::string(response->body));
    } else if (response->state == remote::Response::State::Done) {
        outgoing.reply = remote::Reply{.body = Bytes(response->body)};
    } else if (outgoing.ticket == 0 && response->ticket != 0) {
        outgoing.ticket = response->ticket;
        outgoing.send_at = now;
    } else {
        outgoing.repeat_later(now);
    }
    return true;
}

bool RemoteDriver::stream_failed(TimePoint now, swim::StreamId id, const Error& error) {
    const auto stream = streams_.extract(id);
    if (!stream)
        return false;
    Outgoing& outgoing = outgoing_.at(stream.mapped());
    if (outgoing.ticket == 0 || ++outgoing.failures >= max_remote_failures)
        outgoing.fail("it cannot be reached: " + error.text);
    else
        outgoing.repeat_later(now);
    return true;
}

void RemoteDriver::send(TimePoint now, RequestId request, Outgoing& outgoing, Effects& effects) {
    swim::StreamOpen& open = effects.wire.opens.emplace_back();
    open.id = core_.swim.next_stream();
    open.to = outgoing.to;
    const Duration round_trip = core_.swim.table().round_trip(outgoing.call.member);
    open.deadline = std::min(now + remote_stream_timeout + 2 * round_trip, outgoing.deadline);
    open.kind = swim::MessageType::User;
    open.bytes = stream_payload(remote::encode(
        remote::Request{outgoing.call.member, core_.name, outgoing.id, outgoing.ticket,
                        outgoing.ticket != 0 ? BytesView(outgoing.call.body) : BytesView()}));
    outgoing.send_at = never;
    streams_.emplace(open.id, request);
}

void RemoteDriver::tick(TimePoint now, Effects& /*effects*/) {
    callee_.expire(now);
}

void RemoteDriver::poll(TimePoint now, const std::vector<Bytes>& /*touched*/, Effects& effects) {
    for (auto& [request, outgoing] : outgoing_) {
        if (!outgoing.reply && now >= outgoing.send_at && now >= outgoing.deadline)
            outgoing.fail("it did not answer in time");
        if (outgoing.reply)
            effects.remote_replies.emplace_back(std::move(*outgoing.reply)).request = request;
        else if (now >= outgoing.send_at)
            send(now, request, outgoing, effects);
    }
    std::erase_if(outgoing_, [](const auto& each) { return each.second.reply.has_value(); });
}

TimePoint RemoteDriver::next_deadline() const {
    TimePoint next = callee_.next_deadline();
    for (const auto& [request, outgoing] : outgoing_)
        next = std::min(next, outgoing.send_at);
    return next;
}

}  // namespace muster
