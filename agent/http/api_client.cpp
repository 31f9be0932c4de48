#include "agent/http/api_client.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/api/messages/reply_reader.h"

namespace muster::http {

namespace {

constexpr api::ValueLimits reply_limits{.values = std::size_t{1} << 26, .depth = 16};
constexpr std::size_t max_reply = std::size_t{1} << 30;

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
            static_cast<ApiClient*>(self)->close("the agent ends");
        },
        this);
    bufferevent_enable(socket_, EV_READ | EV_WRITE);
    std::string body;
    encode_body(api::HandshakeRequest{.version = 1, .extended = true}, body);
    call(api::Command::Handshake, body, [](const Result<api::Value>&) {});
}

ApiClient::~ApiClient() {
    event_free(timer_);
    bufferevent_free(socket_);
}

void ApiClient::call(api::Command command, const std::string& body, Callback done) {
    send(command, body, 0, Duration::zero(), std::move(done));
}

void ApiClient::call_at_index(api::Command command, std::uint64_t min_index, Duration max_wait,
                              Callback done) {
    send(command, {}, min_index, max_wait, std::move(done));
}

void ApiClient::watch(const api::WatchRequest& request, Callback on_started, Callback on_record) {
    std::string body;
    encode_body(request, body);
    on_record_ = std::move(on_record);
    watch_seq_ = last_seq_ + 1;
    call(api::Command::Watch, body, [this, begun = std::move(on_started)](const auto& reply) {
        if (!reply)
            watch_seq_ = 0;
        begun(reply);
    });
}

void ApiClient::send(api::Command command, const std::string& body, std::uint64_t min_index,
                     Duration max_wait, Callback done) {
    std::string request;
    api::encode_header({.command = Bytes(api::traits(command).name),
                        .seq = ++last_seq_,
                        .min_index = min_index,
                        .max_wait = max_wait},
                       request);
    request += body;
    pending_.push_back(
        {last_seq_, command, clock_.now() + request_timeout + max_wait, std::move(done)});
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
                return close("the agent's reply cannot be read");
        }
        const Result<api::Value> value =
            api::parse_msgpack(bytes.substr(0, framer_.size()), reply_limits);
        evbuffer_drain(input, framer_.size());
        if (!value)
            return close("the agent's reply cannot be read: " + value.error().text);
        handle_value(*value);
        if (closed_)
            return;
    }
}

void ApiClient::handle_value(const api::Value& value) {
    if (std::exchange(has_header_, false))
        return complete(header_error_, value);
    const Result<api::ResponseHeader> header = api::read_header(value);
    if (!header)
        return close("the agent's reply cannot be read: " + header.error().text);
    header_seq_ = header->seq;
    header_error_ = header->error;
    const bool is_reply = !pending_.empty() && pending_.front().seq == header->seq;
    if (!is_reply || api::has_reply_body(pending_.front().command, /*extended=*/true))
        has_header_ = true;
    else
        complete(header_error_, api::Value());
}

void ApiClient::complete(const Bytes& error, const api::Value& body) {
    const Result<api::Value> result = error.empty() ? Result<api::Value>(body) : Error{error};
    if (!pending_.empty() && pending_.front().seq == header_seq_) {
        const Pending completed = std::move(pending_.front());
        pending_.pop_front();
        arm();
        rejected_ = !error.empty();
        if (completed.done)
            completed.done(result);
        else if (completed.command == api::Command::Watch && error.empty())
            stop_watch(completed.seq);
        rejected_ = false;
    } else if (header_seq_ == watch_seq_ && on_record_) {
        if (!error.empty())
            watch_seq_ = 0;
        on_record_(result);
    }
}

// Cancels a watch that started after its request timed out. Otherwise it would hold one of the
// agent's few watch slots.
void ApiClient::stop_watch(std::uint64_t seq) {
    std::string body;
    encode_body(api::StopRequest{.stop = seq}, body);
    call(api::Command::Stop, body, [](const Result<api::Value>&) {});
}

void ApiClient::close(const std::string& reason) {
    closed_ = true;
    bufferevent_disable(socket_, EV_READ | EV_WRITE);
    for (const Pending& each : std::exchange(pending_, {})) {
        if (each.done)
            each.done(Error{reason});
    }
    if (std::exchange(watch_seq_, 0) != 0)
        on_record_(Error{reason});
}

void ApiClient::expire() {
    const TimePoint now = clock_.now();
    // Iterate by index, because a callback may send another request.
    for (std::size_t i = 0; i < pending_.size(); ++i) {  // NOLINT(modernize-loop-convert)
        if (pending_[i].done && (closed_ || pending_[i].deadline <= now)) {
            const Callback done = std::exchange(pending_[i].done, {});
            done(Error{closed_ ? "the agent ends"
                               : "the agent does not answer (is it stopped, or very busy?)"});
        }
    }
    if (closed_)
        pending_.clear();
    arm();
}

void ApiClient::arm() {
    TimePoint next = never;
    for (const Pending& each : pending_) {
        if (each.done)
            next = std::min(next, closed_ ? TimePoint{} : each.deadline);
    }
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
