// SseStreams sends the history to clients as server-sent events. Each client has at most one chunk
// in flight. Later changes wait in the change buffer or the journal, so a slow client needs no
// queue.
//
// An event consists of `id: JOURNAL:SEQ`, `event: member-failed` and `data: ` followed by the
// change as JSON. A reconnecting client sends its last ID and resumes after it. Changes that have
// been discarded are reported as `event: gap`. A stream that has no event to send sends only an
// `id`, so that its client can resume as well.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "agent/frontends/http/exchange.h"
#include "agent/frontends/http/query_params.h"
#include "agent/frontends/http/routes.h"

namespace muster::http {

class SseStreams {
public:
    // REQUIRES: `clock` and `routes` outlive this object.
    SseStreams(os::Clock& clock, Routes& routes) : clock_(clock), routes_(routes) {}
    ~SseStreams();
    SseStreams(const SseStreams&) = delete;
    SseStreams& operator=(const SseStreams&) = delete;

    // Takes ownership of the request and starts its stream.
    void add(Exchange& exchange, WatchQuery query);
    // Sends new changes to all streams. Call when the change buffer has been updated.
    void on_changes();
    // Retries failed journal reads, and sends a keep-alive comment to idle streams. Stops the
    // agent's watch if no stream is left. Call periodically.
    void tick(TimePoint now);
    std::size_t size() const { return streams_.size(); }

private:
    struct Stream;
    void advance(const std::shared_ptr<Stream>& stream);
    void catch_up(const std::shared_ptr<Stream>& stream);
    void send(const std::shared_ptr<Stream>& stream, const std::string& text);

    os::Clock& clock_;
    Routes& routes_;
    std::set<std::shared_ptr<Stream>> streams_;
};

}  // namespace muster::http
