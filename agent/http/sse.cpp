#include "agent/http/sse.h"

#include <event2/buffer.h>
#include <event2/http.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/api/messages/shapes.h"
#include "agent/http/request.h"

namespace muster::http {

namespace {

constexpr Duration quiet = std::chrono::seconds(15);
// Approximate maximum size of a chunk.
constexpr std::size_t chunk_size = std::size_t{64} * 1024;

std::string record(std::string_view journal, const FedChange& change) {
    std::string text = "id: " + event_id(journal, change.seq) + "\nevent: ";
    return text.append(change.event).append("\ndata: ").append(change.json).append("\n\n");
}

std::string gap_record(std::uint64_t from, std::optional<std::uint64_t> to) {
    return "event: gap\ndata: " + api::gap_json(from, to) + "\n";
}

bool is_wanted(const hooks::Interest& interest, const FedChange& change) {
    return change.kind && interest.wants(*change.kind, change.subject);
}

}  // namespace

struct Streams::Stream : std::enable_shared_from_this<Stream> {
    evhttp_request* request = nullptr;  // null once the client has disconnected
    hooks::Interest interest;
    Bytes journal;           // the journal that `next` refers to; empty if not known yet
    std::uint64_t next = 0;  // 0: start with the next change
    // Whether `next` has been checked against the range of existing changes.
    bool placed = false;
    bool from_oldest = false;  // start at the oldest change, without reporting a gap
    bool sending = false;
    bool asking = false;  // a journal read is in flight
    TimePoint sent_at{};
    Streams* owner = nullptr;
};

Streams::~Streams() {
    for (const auto& stream : all_) {
        stream->owner = nullptr;
        if (evhttp_request* const request = std::exchange(stream->request, nullptr)) {
            if (evhttp_connection* const connection = evhttp_request_get_connection(request))
                evhttp_connection_set_closecb(connection, nullptr, nullptr);
            evhttp_send_reply_end(request);
        }
    }
}

void Streams::add(evhttp_request* request, WatchQuestion question) {
    const auto stream = std::make_shared<Stream>();
    stream->request = request;
    stream->interest = std::move(question.interest);
    stream->journal = std::move(question.journal);
    stream->next = question.from ? std::max<std::uint64_t>(1, *question.from)
                                 : site_.feed().next().value_or(0);
    stream->from_oldest = question.from == 0;
    stream->owner = this;
    all_.insert(stream);
    set_headers(request, "text/event-stream");
    evhttp_connection_set_closecb(
        evhttp_request_get_connection(request),
        [](evhttp_connection*, void* gone) {
            const auto self = static_cast<Stream*>(gone)->shared_from_this();
            // If evhttp has detached the request from its connection, it must be ended here.
            // Otherwise evhttp frees it with the connection.
            evhttp_request* const parted = std::exchange(self->request, nullptr);
            if (parted != nullptr && evhttp_request_get_connection(parted) == nullptr)
                evhttp_send_reply_end(parted);
            if (self->owner != nullptr)
                self->owner->all_.erase(self);
        },
        stream.get());
    evhttp_send_reply_start(request, 200, "OK");
    send(stream, ": muster\n\n");
}

void Streams::fed() {
    // Iterate over a copy, which keeps alive any stream that closes during the loop.
    for (const auto& stream : std::set(all_))
        go_on(stream);
}

void Streams::turn(TimePoint moment) {
    for (const auto& stream : std::set(all_)) {
        if (!stream->sending && moment - stream->sent_at >= quiet)
            send(stream, ": still here\n\n");
    }
}

void Streams::go_on(const std::shared_ptr<Stream>& stream) {
    if (stream->request == nullptr || stream->sending || stream->asking || site_.journal().empty())
        return;
    if (stream->journal.empty())
        stream->journal = site_.journal();
    std::string text;
    if (stream->journal != site_.journal()) {
        text = gap_record(stream->next, std::nullopt);
        stream->journal = site_.journal();
        stream->next = site_.journal_begins();
    }
    const Feed& feed = site_.feed();
    if (stream->next == 0) {
        if (!feed.oldest())
            return;
        stream->next = *feed.oldest();  // the buffer was empty when the client connected
    }
    if (!feed.oldest() || stream->next < *feed.oldest() ||
        (!stream->placed && stream->next > *feed.next())) {
        if (!text.empty())
            return send(stream, text);
        return catch_up(stream);
    }
    stream->placed = true;
    while (text.size() < chunk_size) {
        const FedChange* const change = feed.find(stream->next);
        if (change == nullptr)
            break;
        if (is_wanted(stream->interest, *change))
            text += record(stream->journal, *change);
        ++stream->next;
    }
    if (!text.empty())
        send(stream, text);
}

void Streams::catch_up(const std::shared_ptr<Stream>& stream) {
    stream->asking = true;
    site_.changes_from(stream->next, [stream](const Result<api::ReadHistory>& page) {
        stream->asking = false;
        if (stream->request == nullptr || stream->owner == nullptr || !page)
            return;  // a failed read is retried after the next change or keep-alive
        const std::uint64_t end = page->newest + 1;
        if (!std::exchange(stream->placed, true))
            stream->next = stream->from_oldest ? page->oldest : std::min(stream->next, end);
        std::string text;
        if (stream->next < page->oldest) {
            text += gap_record(stream->next, page->oldest - 1);
            stream->next = page->oldest;
        }
        bool has_room = true;
        for (const api::ReadChange& each : page->changes) {
            has_room = text.size() < chunk_size;
            if (!has_room)
                break;
            const FedChange change = http::fed(each);
            if (is_wanted(stream->interest, change))
                text += record(stream->journal, change);
            stream->next = std::max(stream->next, each.seq + 1);
        }
        if (has_room)
            stream->next = std::max(stream->next, std::min(page->next, end));
        if (!text.empty())
            stream->owner->send(stream, text);
        else if (page->more || stream->owner->site_.feed().find(stream->next) != nullptr)
            stream->owner->go_on(stream);
    });
}

void Streams::send(const std::shared_ptr<Stream>& stream, const std::string& text) {
    stream->sending = true;
    stream->sent_at = clock_.now();
    const std::unique_ptr<evbuffer, void (*)(evbuffer*)> chunk(evbuffer_new(), &evbuffer_free);
    evbuffer_add(chunk.get(), text.data(), text.size());
    evhttp_send_reply_chunk_with_cb(
        stream->request, chunk.get(),
        [](evhttp_connection*, void* sent) {
            const auto self = static_cast<Stream*>(sent)->shared_from_this();
            self->sending = false;
            if (self->owner != nullptr)
                self->owner->go_on(self);
        },
        stream.get());
}

}  // namespace muster::http
