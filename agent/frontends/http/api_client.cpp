#include "agent/frontends/http/api_client.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>

#include <algorithm>
#include <chrono>

#include "agent/frontends/api/protocol/session.h"

namespace muster::http {

namespace {

constexpr api::ValueLimits reply_limits{.values = std::size_t{1} << 26, .depth = 16};
constexpr std::size_t max_reply = std::size_t{1} << 30;

Error connection_closed() {
    return {"the agent has closed the API connection", ErrorCode::NoAgent};
}

}  // namespace

ApiClient::ApiClient(event_base* base, os::Clock& clock, int descriptor)
    : clock_(clock),
      socket_(bufferevent_socket_new(base, descriptor, BEV_OPT_CLOSE_ON_FREE)),
      timer_(event_new(
          base, -1, 0,
          [](evutil_socket_t, std::int16_t, void* self) {
              static_cast<ApiClient*>(self)->expire();
          },
          this)),
      framer_(api::Framing::Msgpack, max_reply, reply_limits) {
    bufferevent_setcb(
        socket_, [](bufferevent*, void* self) { static_cast<ApiClient*>(self)->read(); }, nullptr,
        [](bufferevent*, std::int16_t, void* self) {
            static_cast<ApiClient*>(self)->close(connection_closed());
        },
        this);
    bufferevent_enable(socket_, EV_READ | EV_WRITE);
    call(api::commands::handshake, {.version = 1, .extended = true, .error_codes = true},
         [](const auto&) {});
}

ApiClient::~ApiClient() {
    event_free(timer_);
    bufferevent_free(socket_);
}

Error ApiClient::unreadable(const std::string& reason) {
    return {"cannot decode the agent's reply: " + reason, ErrorCode::NoAgent};
}

void ApiClient::watch(const api::WatchRequest& request, Callback<api::WatchReply> on_started,
                      Callback<api::WatchRecord> on_record) {
    on_record_ = decoding<api::WatchRecord>("watch record", std::move(on_record));
    watch_seq_ = last_seq_ + 1;
    call(api::commands::watch, request,
         [this, seq = watch_seq_,
          started = std::move(on_started)](const Result<api::WatchReply>& reply) {
             if (seq != watch_seq_)  // it was stopped
                 return;
             if (!reply)
                 watch_seq_ = 0;
             started(reply);
         });
}

void ApiClient::stop_watch() {
    if (const std::uint64_t seq = std::exchange(watch_seq_, 0); seq != 0)
        call(api::commands::stop, {.stop = seq}, [](const auto&) {});
}

void ApiClient::send(const api::CommandInfo& command, const std::string& body,
                     std::uint64_t min_index, Duration max_wait, RawCallback done) {
    const api::RequestHeader header{.command = Bytes(command.name),
                                    .seq = ++last_seq_,
                                    .min_index = min_index,
                                    .max_wait = max_wait};
    const std::string request = api::encode(header) + body;
    pending_.push_back(
        {last_seq_, &command, clock_.now() + request_timeout + max_wait, std::move(done)});
    if (!closed_)
        bufferevent_write(socket_, request.data(), request.size());
    arm();
}

void ApiClient::read() {
    evbuffer* const input = bufferevent_get_input(socket_);
    for (;;) {
        const std::size_t size = evbuffer_get_length(input);
        if (size == 0)
            return;
        // Make the buffer contiguous, so that a reply is scanned once and copied once when it is
        // complete.
        const BytesView bytes(
            reinterpret_cast<const char*>(evbuffer_pullup(input, static_cast<ev_ssize_t>(size))),
            size);
        switch (framer_.scan(bytes)) {
            case api::Framer::Outcome::Complete:
                break;
            case api::Framer::Outcome::Incomplete:
                return;
            case api::Framer::Outcome::TooLarge:
            case api::Framer::Outcome::Malformed:
                return close(unreadable("it is malformed or too large"));
        }
        Result<api::Value> value =
            api::parse_msgpack(bytes.substr(0, framer_.size()), reply_limits);
        evbuffer_drain(input, framer_.size());
        if (!value)
            return close(unreadable(value.error().text));
        handle_value(*std::move(value));
        if (closed_)
            return;
    }
}

void ApiClient::handle_value(api::Value value) {
    if (const auto header = std::exchange(header_, std::nullopt))
        return complete(*header, std::move(value));
    const auto header = api::decode<api::ResponseHeader>(value, "header");
    if (!header)
        return close(unreadable(header.error().text));
    const bool is_reply = !pending_.empty() && pending_.front().seq == header->seq;
    if (!is_reply || pending_.front().command->has_reply_body(/*extended=*/true))
        header_ = *header;
    else
        complete(*header, api::Value());
}

void ApiClient::complete(const api::ResponseHeader& header, api::Value body) {
    const std::optional<Error> error = header.to_error();
    const Result<api::Value> result = error ? *error : Result(std::move(body));
    if (!pending_.empty() && pending_.front().seq == header.seq) {
        const Pending completed = std::move(pending_.front());
        pending_.pop_front();
        arm();
        if (completed.done) {
            completed.done(result);
        } else if (completed.command == &api::commands::watch && !error) {
            // The watch started after its request timed out, and holds one of the agent's few
            // slots.
            call(api::commands::stop, {.stop = completed.seq}, [](const auto&) {});
        }
    } else if (header.seq == watch_seq_ && on_record_) {
        if (error)
            watch_seq_ = 0;
        on_record_(result);
    }
}

void ApiClient::close(const Error& error) {
    closed_ = true;
    bufferevent_disable(socket_, EV_READ | EV_WRITE);
    for (const Pending& each : std::exchange(pending_, {}))
        if (each.done)
            each.done(error);
    if (std::exchange(watch_seq_, 0) != 0)
        on_record_(error);
}

void ApiClient::expire() {
    const TimePoint now = clock_.now();
    // Iterate by index, because a callback may send another request.
    for (std::size_t i = 0; i < pending_.size(); ++i) {  // NOLINT(modernize-loop-convert)
        if (pending_[i].done && (closed_ || pending_[i].deadline <= now)) {
            const RawCallback done = std::exchange(pending_[i].done, {});
            done(closed_
                     ? connection_closed()
                     : Error{"timed out waiting for the agent's reply", ErrorCode::AgentSilent});
        }
    }
    if (closed_)
        pending_.clear();
    arm();
}

void ApiClient::arm() {
    TimePoint next = never;
    for (const Pending& each : pending_)
        if (each.done)
            next = std::min(next, closed_ ? TimePoint{} : each.deadline);
    if (next == never) {
        event_del(timer_);
        return;
    }
    const auto remaining = std::chrono::ceil<std::chrono::microseconds>(
        std::max(Duration::zero(), next - clock_.now()));
    constexpr std::int64_t second = 1'000'000;
    const timeval time{remaining.count() / second, remaining.count() % second};
    event_add(timer_, &time);
}

}  // namespace muster::http
