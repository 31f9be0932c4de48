#include "agent/frontends/http/sse.h"

#include <event2/buffer.h>
#include <event2/http.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/frontends/api/protocol/history.h"
#include "agent/frontends/http/request.h"

namespace muster::http {

namespace {

constexpr Duration keepalive_interval = std::chrono::seconds(15);
constexpr Duration read_retry_interval = std::chrono::milliseconds(500);
// Approximate maximum size of a chunk.
constexpr std::size_t chunk_size = std::size_t{64} * 1024;

std::string gap_record(std::uint64_t from, std::optional<std::uint64_t> to) {
    return "event: gap\ndata: " + api::gap_json(from, to) + "\n";
}

}  // namespace

struct SseStreams::Stream : std::enable_shared_from_this<Stream> {
    evhttp_request* request = nullptr;  // null once the client has disconnected
    hooks::EventSet event_set;
    Bytes journal;           // the journal that `next` refers to; empty if not known yet
    std::uint64_t next = 0;  // 0: start with the next change
    // Whether `next` has been checked against the range of existing changes.
    bool positioned = false;
    bool from_oldest = false;  // start at the oldest change, without reporting a gap
    bool is_new = false;       // the client has named no position
    bool has_begun = false;    // the response's head has been sent
    bool sending = false;
    bool catching_up = false;  // a journal read is in flight
    bool has_sent_id = false;
    bool needs_leader = false;  // the stream is new, and has had no `unfenced-leader` yet
    std::uint64_t delay = 0;    // the last Routes::delay() that was reported
    TimePoint sent_at{};
    TimePoint retry_at = never;  // set after a failed journal read
    SseStreams* owner = nullptr;

    // Appends the change's event to `text` if the client has subscribed to it.
    void append_change(const BufferedChange& change, std::string& text) {
        if (!change.kind || !event_set.selects(*change.kind, change.subject, change.is_forgotten))
            return;
        text.append("id: ").append(event_id(journal, change.seq));
        text.append("\nevent: ").append(change.event);
        text.append("\ndata: ").append(change.json).append("\n\n");
        has_sent_id = true;
        needs_leader = needs_leader && change.kind != history::Kind::UnfencedLeader;
    }
    // Appends an ID without an event. A client that reconnects with it resumes at `next`.
    // REQUIRES: `positioned`
    void append_position(std::string& text) {
        text.append("id: ").append(event_id(journal, next - 1)).append("\n\n");
        has_sent_id = true;
    }
};

SseStreams::~SseStreams() {
    for (const auto& stream : streams_) {
        stream->owner = nullptr;
        if (evhttp_request* const request = std::exchange(stream->request, nullptr))
            evhttp_send_reply_end(request);
    }
}

void SseStreams::add(Exchange& exchange, WatchQuery query) {
    const auto stream = std::make_shared<Stream>();
    stream->event_set = std::move(query.event_set);
    stream->journal = std::move(query.journal);
    stream->next = query.from ? std::max<std::uint64_t>(1, *query.from) : routes_.next_change();
    stream->from_oldest = query.from == 0;
    stream->is_new = !query.from;
    stream->owner = this;
    streams_.insert(stream);
    stream->request = exchange.release([stream] {
        // If evhttp has detached the request from its connection, it must be ended here. Otherwise
        // evhttp frees it with the connection.
        evhttp_request* const detached = std::exchange(stream->request, nullptr);
        if (detached != nullptr && evhttp_request_get_connection(detached) == nullptr)
            evhttp_send_reply_end(detached);
        if (stream->owner != nullptr)
            stream->owner->streams_.erase(stream);
    });
    set_headers(stream->request, "text/event-stream");
    // nginx would otherwise hold the events back until they fill its buffer.
    evhttp_add_header(evhttp_request_get_output_headers(stream->request), "X-Accel-Buffering",
                      "no");
    // For a proxy that asks for keep-alive in HTTP/1.0, evhttp would announce a length of 0.
    evhttp_remove_header(evhttp_request_get_input_headers(stream->request), "Connection");
    if (stream->event_set.contains(history::Kind::UnfencedLeader, {})) {
        stream->needs_leader = !query.from;
        routes_.watch_unfenced_leader();
    }
    routes_.set_watch_needed(true);
    advance(stream);
}

void SseStreams::on_changes() {
    // Iterate over a copy, which keeps alive any stream that closes during the loop.
    for (const auto& stream : std::set(streams_))
        advance(stream);
}

void SseStreams::tick(TimePoint now) {
    routes_.set_watch_needed(!streams_.empty());
    for (const auto& stream : std::set(streams_)) {
        if (now >= stream->retry_at) {
            stream->retry_at = never;
            advance(stream);
        }
        if (stream->request == nullptr || !stream->has_begun || stream->sending ||
            now - stream->sent_at < keepalive_interval) {
            continue;
        }
        std::string text = ": still here\n\n";
        // Move the client past the changes that its filter skipped. They may expire before it
        // reconnects, which it would see as a gap.
        if (stream->positioned)
            stream->append_position(text);
        send(stream, text);
    }
}

void SseStreams::advance(const std::shared_ptr<Stream>& stream) {
    // The response waits for the watch, so that a client gets every change that follows its head.
    if (stream->request == nullptr || routes_.is_watch_starting())
        return;
    const std::optional<std::uint64_t> paused_at =
        stream->event_set.follows_members() ? routes_.paused_at() : std::nullopt;
    if (!std::exchange(stream->has_begun, true)) {
        if (paused_at && stream->is_new)
            stream->next = *paused_at;
        evhttp_send_reply_start(stream->request, 200, "OK");
        return send(stream, ": muster\n\n");
    }
    if (stream->sending || stream->catching_up || routes_.journal().empty())
        return;
    if (stream->journal.empty())
        stream->journal = routes_.journal();
    std::string text;
    if (stream->journal != routes_.journal()) {
        text = gap_record(stream->next, std::nullopt);
        stream->journal = routes_.journal();
        stream->next = routes_.journal_oldest();
    }
    const ChangeBuffer& buffer = routes_.change_buffer();
    const std::uint64_t oldest = buffer.oldest().value_or(routes_.next_change());
    if (stream->next == 0)
        stream->next = oldest;  // the client connected before the watch had started
    if (paused_at && text.empty())
        return;
    if (stream->next < oldest || (!stream->positioned && stream->next > routes_.next_change())) {
        if (!text.empty())
            return send(stream, text);
        return catch_up(stream);
    }
    stream->positioned = true;
    if (const auto& leader = routes_.unfenced_leader();
        stream->needs_leader && leader && leader->seq < stream->next) {
        history::ChangeRecord current = *leader;
        current.seq = stream->next - 1;
        stream->append_change(to_buffered_change(current), text);
    }
    while (text.size() < chunk_size) {
        const BufferedChange* const change = buffer.find(stream->next);
        if (change == nullptr)
            break;
        stream->append_change(*change, text);
        ++stream->next;
    }
    if (routes_.delay() > stream->delay && stream->next >= routes_.next_change()) {
        stream->delay = routes_.delay();
        text += gap_record(stream->next, stream->next - 1);
    }
    if (!stream->has_sent_id)
        stream->append_position(text);
    if (!text.empty())
        send(stream, text);
}

void SseStreams::catch_up(const std::shared_ptr<Stream>& stream) {
    stream->catching_up = true;
    routes_.changes_from(stream->next, [stream](const Result<api::HistoryReply>& page) {
        stream->catching_up = false;
        if (stream->request == nullptr || stream->owner == nullptr)
            return;
        if (!page) {
            stream->retry_at = stream->owner->clock_.now() + read_retry_interval;
            return;
        }
        const std::uint64_t end = page->newest + 1;
        if (!std::exchange(stream->positioned, true))
            stream->next = stream->from_oldest ? page->oldest : std::min(stream->next, end);
        std::string text;
        if (stream->next < page->oldest) {
            text += gap_record(stream->next, page->oldest - 1);
            stream->next = page->oldest;
        }
        bool has_room = true;
        for (const history::ChangeRecord& each : page->changes) {
            has_room = text.size() < chunk_size;
            if (!has_room)
                break;
            stream->append_change(to_buffered_change(each), text);
            stream->next = std::max(stream->next, each.seq + 1);
        }
        if (has_room)
            stream->next = std::max(stream->next, std::min(page->next, end));
        if (!stream->has_sent_id)
            stream->append_position(text);
        if (!text.empty())
            stream->owner->send(stream, text);
        else if (page->more || stream->owner->routes_.change_buffer().find(stream->next) != nullptr)
            stream->owner->advance(stream);
    });
}

void SseStreams::send(const std::shared_ptr<Stream>& stream, const std::string& text) {
    stream->sending = true;
    stream->sent_at = clock_.now();
    const std::unique_ptr<evbuffer, void (*)(evbuffer*)> chunk(evbuffer_new(), &evbuffer_free);
    evbuffer_add(chunk.get(), text.data(), text.size());
    evhttp_send_reply_chunk_with_cb(
        stream->request, chunk.get(),
        [](evhttp_connection*, void* arg) {
            const auto self = static_cast<Stream*>(arg)->shared_from_this();
            self->sending = false;
            if (self->owner != nullptr)
                self->owner->advance(self);
        },
        stream.get());
}

}  // namespace muster::http
