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

Upstream::Upstream(event_base* base, net::Clock& clock, int descriptor)
    : clock_(clock),
      socket_(bufferevent_socket_new(base, descriptor, BEV_OPT_CLOSE_ON_FREE)),
      timer_(event_new(
          base, -1, 0,
          [](evutil_socket_t, std::int16_t, void* self) { static_cast<Upstream*>(self)->expire(); },
          this)),
      splitter_(api::Framing::Msgpack, max_reply, reply_limits) {
    bufferevent_setcb(
        socket_, [](bufferevent*, void* self) { static_cast<Upstream*>(self)->read(); }, nullptr,
        [](bufferevent*, std::int16_t, void* self) {
            static_cast<Upstream*>(self)->close("the agent ends");
        },
        this);
    bufferevent_enable(socket_, EV_READ | EV_WRITE);
    std::string body;
    encode_body(api::HandshakeRequest{.version = 1, .extended = true}, body);
    ask(api::Command::Handshake, body, [](const Result<api::Value>&) {});
}

Upstream::~Upstream() {
    event_free(timer_);
    bufferevent_free(socket_);
}

void Upstream::ask(api::Command command, const std::string& body, Answered done) {
    send(command, body, 0, Duration::zero(), std::move(done));
}

void Upstream::ask_at(api::Command command, std::uint64_t min_index, Duration max_wait,
                      Answered done) {
    send(command, {}, min_index, max_wait, std::move(done));
}

void Upstream::watch(const api::WatchRequest& request, Answered begun, Answered record) {
    std::string body;
    encode_body(request, body);
    record_ = std::move(record);
    watch_seq_ = last_seq_ + 1;
    ask(api::Command::Watch, body, [this, begun = std::move(begun)](const auto& reply) {
        if (!reply)
            watch_seq_ = 0;
        begun(reply);
    });
}

void Upstream::send(api::Command command, const std::string& body, std::uint64_t min_index,
                    Duration max_wait, Answered done) {
    std::string request;
    api::encode_header({.command = Bytes(api::traits(command).name),
                        .seq = ++last_seq_,
                        .min_index = min_index,
                        .max_wait = max_wait},
                       request);
    request += body;
    pending_.push_back({last_seq_, command, clock_.now() + patience + max_wait, std::move(done)});
    if (!closed_)
        bufferevent_write(socket_, request.data(), request.size());
    arm();
}

void Upstream::read() {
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
        switch (splitter_.look(bytes)) {
            case api::Splitter::Outcome::Whole:
                break;
            case api::Splitter::Outcome::More:
                return;
            case api::Splitter::Outcome::TooLarge:
            case api::Splitter::Outcome::Malformed:
                return close("the agent's reply cannot be read");
        }
        const Result<api::Value> value =
            api::parse_msgpack(bytes.substr(0, splitter_.size()), reply_limits);
        evbuffer_drain(input, splitter_.size());
        if (!value)
            return close("the agent's reply cannot be read: " + value.error().text);
        take(*value);
        if (closed_)
            return;
    }
}

void Upstream::take(const api::Value& value) {
    if (std::exchange(has_header_, false))
        return answer(header_error_, value);
    const Result<api::ReadHeader> header = api::read_header(value);
    if (!header)
        return close("the agent's reply cannot be read: " + header.error().text);
    header_seq_ = header->seq;
    header_error_ = header->error;
    const bool is_reply = !pending_.empty() && pending_.front().seq == header->seq;
    if (!is_reply || api::has_reply_body(pending_.front().command, /*extended=*/true))
        has_header_ = true;
    else
        answer(header_error_, api::Value());
}

void Upstream::answer(const Bytes& error, const api::Value& body) {
    const Result<api::Value> result = error.empty() ? Result<api::Value>(body) : Error{error};
    if (!pending_.empty() && pending_.front().seq == header_seq_) {
        const Pending answered = std::move(pending_.front());
        pending_.pop_front();
        arm();
        refused_ = !error.empty();
        if (answered.done)
            answered.done(result);
        else if (answered.command == api::Command::Watch && error.empty())
            stop(answered.seq);
        refused_ = false;
    } else if (header_seq_ == watch_seq_ && record_) {
        if (!error.empty())
            watch_seq_ = 0;
        record_(result);
    }
}

// Cancels a watch that started after its request timed out. Otherwise it would hold one of the
// agent's few watch slots.
void Upstream::stop(std::uint64_t seq) {
    std::string body;
    encode_body(api::StopRequest{.stop = seq}, body);
    ask(api::Command::Stop, body, [](const Result<api::Value>&) {});
}

void Upstream::close(const std::string& why) {
    closed_ = true;
    bufferevent_disable(socket_, EV_READ | EV_WRITE);
    for (const Pending& each : std::exchange(pending_, {})) {
        if (each.done)
            each.done(Error{why});
    }
    if (std::exchange(watch_seq_, 0) != 0)
        record_(Error{why});
}

void Upstream::expire() {
    const TimePoint moment = clock_.now();
    // Iterate by index, because a callback may send another request.
    for (std::size_t i = 0; i < pending_.size(); ++i) {  // NOLINT(modernize-loop-convert)
        if (pending_[i].done && (closed_ || pending_[i].deadline <= moment)) {
            const Answered done = std::exchange(pending_[i].done, {});
            done(Error{closed_ ? "the agent ends"
                               : "the agent does not answer (is it stopped, or very busy?)"});
        }
    }
    if (closed_)
        pending_.clear();
    arm();
}

void Upstream::arm() {
    TimePoint next = never;
    for (const Pending& each : pending_) {
        if (each.done)
            next = std::min(next, closed_ ? TimePoint{} : each.deadline);
    }
    if (next == never) {
        event_del(timer_);
        return;
    }
    const auto left = std::chrono::ceil<std::chrono::microseconds>(
        std::max(Duration::zero(), next - clock_.now()));
    constexpr std::int64_t second = 1'000'000;
    const timeval time{left.count() / second, left.count() % second};
    event_add(timer_, &time);
}

}  // namespace muster::http
