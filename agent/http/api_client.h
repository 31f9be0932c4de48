// ApiClient is the HTTP server's non-blocking, read-only client of the agent's local API. It uses
// an in-process socket pair instead of connecting to the socket file.
//
// Replies arrive in request order. A request that times out completes with an error, and its late
// reply is dropped.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "agent/api/messages/messages.h"
#include "agent/api/messages/watch_messages.h"
#include "agent/api/wire/framer.h"
#include "agent/os/clock.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

struct bufferevent;
struct event;
struct event_base;

namespace muster::http {

class ApiClient {
public:
    // Receives the body of a reply, or an error from the agent, a timeout or a closed connection.
    using Callback = std::function<void(const Result<api::Value>&)>;

    // Takes ownership of `descriptor`, which must be non-blocking. REQUIRES: `base` and `clock`
    // outlive this object.
    ApiClient(event_base* base, os::Clock& clock, int descriptor);
    ~ApiClient();
    ApiClient(const ApiClient&) = delete;
    ApiClient& operator=(const ApiClient&) = delete;

    // Sends a request. Calls `done` once, after this call returns, unless this object is destroyed
    // first.
    void call(api::Command command, const std::string& body, Callback done);
    // Like call(), but the agent replies only once the view's index reaches `min_index`. Fails if
    // that takes `max_wait` or longer.
    void call_at_index(api::Command command, std::uint64_t min_index, Duration max_wait,
                       Callback done);
    // Starts a watch. `on_started` receives the reply. `on_record` receives the records, up to and
    // including the first error. Only one watch may be active at a time.
    void watch(const api::WatchRequest& request, Callback on_started, Callback on_record);

    // Returns true if the error came from the agent rather than from a timeout or a closed
    // connection. Valid only inside a Callback that received an error.
    bool was_rejected() const { return rejected_; }

    // Returns true if the connection has closed. All later requests fail.
    bool is_closed() const { return closed_; }

    static constexpr Duration request_timeout = std::chrono::seconds(5);

private:
    struct Pending {
        std::uint64_t seq = 0;
        api::Command command{};
        TimePoint deadline{};
        Callback done;  // null once the request has timed out
    };

    void send(api::Command command, const std::string& body, std::uint64_t min_index,
              Duration max_wait, Callback done);
    void read();
    void handle_value(const api::Value& value);
    void complete(const Bytes& error, const api::Value& body);
    void stop_watch(std::uint64_t seq);
    void close(const std::string& reason);
    void expire();
    void arm();

    os::Clock& clock_;
    bufferevent* socket_;
    event* timer_;
    api::Framer framer_;
    std::deque<Pending> pending_;  // ordered by seq, as the replies are
    std::uint64_t last_seq_ = 0;
    std::uint64_t watch_seq_ = 0;  // 0 if no watch is active
    Callback on_record_;
    // Set while a header has been received and its body has not.
    bool has_header_ = false;
    std::uint64_t header_seq_ = 0;
    Bytes header_error_;
    bool rejected_ = false;
    bool closed_ = false;
};

}  // namespace muster::http
