// The library's connection to the agent. It adds to api::ReconnectingClient a handshake that may
// span several calls, stop(), and the library's exceptions.
//
// Thread safety: stop(), stopped(), last_error() and error() may be called from any thread. All
// other methods must be called from one thread at a time.
#pragma once

#include <unistd.h>

#include <atomic>
#include <mutex>
#include <optional>
#include <string>

#include "agent/client/muster/client.h"
#include "agent/frontends/api/client/reconnecting_client.h"
#include "agent/platform/os/descriptor.h"

namespace muster::client {

class Session : private api::ReconnectingClient {
public:
    // REQUIRES: max_backoff is at least 50 ms.
    explicit Session(const Options& options, Duration max_backoff = std::chrono::seconds(2));

    // Returns the client, connecting first if necessary. Returns null if the deadline passes or
    // stop() was called. Throws if permission is denied and no earlier connection has succeeded.
    api::Client* open(api::Deadline deadline);
    // Sends a request until it succeeds, and returns its reply. Returns the agent's error if
    // retrying cannot fix it. Throws if the deadline passes or stop() was called.
    template <class Request, class Reply>
    Result<Reply> call(const api::Command<Request, Reply>& command,
                       const std::type_identity_t<Request>& request, api::Deadline deadline) {
        api::Outcome<Reply> outcome = exchange(command, request, deadline);
        return outcome.error ? Result<Reply>(*outcome.error) : std::move(outcome.reply);
    }
    // Like call(), but also returns the reply that comes with an error. The agent may take `wait`
    // longer than the deadline to reply.
    template <class Request, class Reply>
    api::Outcome<Reply> exchange(const api::Command<Request, Reply>& command,
                                 const std::type_identity_t<Request>& request,
                                 api::Deadline deadline, Duration wait = {}) {
        const api::Deadline reply_by = deadline ? api::Deadline(*deadline + wait) : deadline;
        while (api::Client* const agent = open(deadline)) {
            auto outcome = agent->exchange(command, request, {.deadline = reply_by});
            const std::optional<muster::Error> failure = outcome ? outcome->error : outcome.error();
            if (failure && is_temporary(*failure, outcome.has_value())) {
                record_failure(*failure);
                continue;
            }
            record_success();
            return outcome ? *std::move(outcome) : api::Outcome<Reply>{failure, {}};
        }
        throw error();
    }
    // Returns true if it is connected and no failure was recorded since the last success.
    bool is_working() const { return ready_ && is_connected() && last_error().empty(); }
    // Returns the client if it is connected, even after stop(). Otherwise returns null.
    api::Client* connected() { return ready_ ? ReconnectingClient::connected() : nullptr; }
    // Returns the deadline for the response to a request that is sent now.
    api::Deadline response_deadline() const;
    // Records an error and closes the connection. The next open() reconnects after a backoff.
    void record_failure(const muster::Error& error);
    // Closes the connection to abandon a request. The next open() reconnects without a backoff.
    using ReconnectingClient::disconnect;
    // Resets the backoff and clears the last error.
    void record_success();
    // Sleeps until the deadline or stop(). Returns true early on input or if the agent disconnects.
    bool sleep(api::Deadline deadline);
    // Waits for input from the agent. Returns false if the deadline passes or stop() was called.
    // REQUIRES: open() has returned a client.
    bool wait(api::Deadline deadline) { return connected()->has_record() || sleep(deadline); }

    // Interrupts any wait and makes every later open() return null.
    void stop() noexcept;
    // Makes stop() also interrupt a request that awaits its reply. Call it before open().
    void cancel_requests_on_stop() { target().cancel_fd = wake_.get(); }
    bool stopped() const { return stopped_; }
    // Returns true in a forked child of the process that created it. Thread-safe.
    bool is_inherited() const { return ::getpid() != owner_; }
    std::string last_error() const;
    // Returns the exception to throw when open() has timed out.
    client::Error error() const;

private:
    // `from_agent` is false for an error of the connection.
    static bool is_temporary(const muster::Error& failure, bool from_agent);

    // Each performs one step of connecting. They return false on timeout or stop().
    bool start_handshake(api::Deadline deadline);
    bool await_handshake(api::Deadline deadline);

    const pid_t owner_ = ::getpid();
    Duration timeout_;
    os::Descriptor wake_;
    bool ready_ = false;           // the last connection has completed the handshake
    bool ever_connected_ = false;  // some connection has completed it
    api::Deadline handshake_deadline_;
    std::atomic<bool> stopped_{false};
    mutable std::mutex mutex_;  // guards last_error_
    std::string last_error_;
};

// Replaces the state of an object that has a thread. A forked child abandons the old state, because
// destroying it would wait for a thread that the child lacks, and release what the parent holds.
template <class Parts>
void replace_parts(std::unique_ptr<Parts>& parts, std::unique_ptr<Parts> next = {}) noexcept {
    if (parts && parts->connection.is_inherited())
        (void)parts.release();  // NOLINT(bugprone-unused-return-value)
    parts = std::move(next);
}

// Returns the error for an agent that does not respond.
muster::Error timeout_error();

// Converts an API timestamp, in nanoseconds since 1970.
std::chrono::system_clock::time_point to_time_point(std::int64_t wall_ns);

// Returns now + timeout, or nullopt (no deadline) if the timeout is effectively infinite.
api::Deadline deadline_in(Duration timeout);
// Returns the earlier of two deadlines.
api::Deadline earlier(api::Deadline a, api::Deadline b);

}  // namespace muster::client
