// SseStreams sends the history to clients as server-sent events. Each client has at most one chunk
// in flight. Later changes wait in the change buffer or the journal, so a slow client needs no
// queue.
//
// An event consists of `id: JOURNAL:SEQ`, `event: member-failed` and `data: ` followed by the
// change as JSON. A reconnecting client sends its last ID and resumes after it. Changes that have
// been discarded are reported as `event: gap`.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "agent/http/query_params.h"
#include "agent/http/routes.h"

struct evhttp_request;

namespace muster::http {

class Streams {
public:
    // REQUIRES: `clock` and `routes` outlive this object.
    Streams(net::Clock& clock, Site& site) : clock_(clock), site_(site) {}
    ~Streams();
    Streams(const Streams&) = delete;
    Streams& operator=(const Streams&) = delete;

    // Takes ownership of the request and starts its stream.
    void add(evhttp_request* request, WatchQuestion question);
    // Sends new changes to all streams. Call when the change buffer has been updated.
    void fed();
    // Sends a keep-alive comment to idle streams. Call periodically.
    void turn(TimePoint moment);
    std::size_t size() const { return all_.size(); }

private:
    struct Stream;
    void go_on(const std::shared_ptr<Stream>& stream);
    void catch_up(const std::shared_ptr<Stream>& stream);
    void send(const std::shared_ptr<Stream>& stream, const std::string& text);

    net::Clock& clock_;
    Site& site_;
    std::set<std::shared_ptr<Stream>> all_;
};

}  // namespace muster::http
