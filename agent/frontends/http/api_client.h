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
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "agent/frontends/api/protocol/command.h"
#include "agent/frontends/api/protocol/watch.h"
#include "agent/frontends/api/wire/framer.h"
#include "agent/platform/os/clock.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

struct bufferevent;
struct event;
struct event_base;

namespace muster::http {

class ApiClient {
public:
    // Receives a reply or an error. An error that did not come from the agent has the code
    // AgentSilent (a timeout) or NoAgent (a closed connection or an unreadable reply).
    template <class Reply>
    using Callback = std::type_identity_t<std::function<void(Result<Reply>)>>;

    // Takes ownership of `descriptor`, which must be non-blocking. REQUIRES: `base` and `clock`
    // outlive this object.
    ApiClient(event_base* base, os::Clock& clock, int descriptor);
    ~ApiClient();
    ApiClient(const ApiClient&) = delete;
    ApiClient& operator=(const ApiClient&) = delete;

    // Sends a request. Calls `done` once, after this call returns, unless this object is destroyed
    // first. With `min_index`, the agent replies only once the view has that index, and fails the
    // request if that takes `max_wait` or longer. REQUIRES: `command` outlives the request.
    template <class Request, class Reply>
    void call(const api::Command<Request, Reply>& command,
              const std::type_identity_t<Request>& request, Callback<Reply> done,
              std::uint64_t min_index = 0, Duration max_wait = {}) {
        send(command, command.encode_request(request), min_index, max_wait,
             decoding<Reply>(command.name, std::move(done)));
    }
    // Starts a watch. `on_started` receives the reply. `on_record` receives the records, up to and
    // including the first error. Only one watch may be active at a time.
    void watch(const api::WatchRequest& request, Callback<api::WatchReply> on_started,
               Callback<api::WatchRecord> on_record);
    // Stops the watch, if there is one. Its callbacks are not called again.
    void stop_watch();

    // Returns true if the connection has closed. All later requests fail.
    bool is_closed() const { return closed_; }

    static constexpr Duration request_timeout = std::chrono::seconds(5);

private:
    using RawCallback = std::function<void(const Result<api::Value>&)>;

    struct Pending {
        std::uint64_t seq = 0;
        const api::CommandInfo* command = nullptr;
        TimePoint deadline{};
        RawCallback done;  // null once the request has timed out
    };

    // Returns a callback that decodes a body and passes it to `done`.
    template <class Reply>
    static RawCallback decoding(std::string_view name, Callback<Reply> done) {
        return [name, callback = std::move(done)](const Result<api::Value>& body) {
            if (!body)
                return callback(body.error());
            Result<Reply> reply = api::decode<Reply>(*body, name);
            callback(reply ? std::move(reply) : unreadable(reply.error().text));
        };
    }
    static Error unreadable(const std::string& reason);

    void send(const api::CommandInfo& command, const std::string& body, std::uint64_t min_index,
              Duration max_wait, RawCallback done);
    void read();
    void handle_value(api::Value value);
    void complete(const api::ResponseHeader& header, api::Value body);
    void close(const Error& error);
    void expire();
    void arm();

    os::Clock& clock_;
    bufferevent* socket_;
    event* timer_;
    api::Framer framer_;
    std::deque<Pending> pending_;  // ordered by seq, as the replies are
    std::uint64_t last_seq_ = 0;
    std::uint64_t watch_seq_ = 0;  // 0 if no watch is active
    RawCallback on_record_;
    std::optional<api::ResponseHeader> header_;  // set while its body has not arrived
    bool closed_ = false;
};

}  // namespace muster::http
