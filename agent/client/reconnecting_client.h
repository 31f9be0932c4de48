// A blocking connection to the agent that reconnects with exponential backoff.
//
// Thread safety: stop(), stopped(), last_error() and error() may be called from any thread. All
// other methods must be called from one thread at a time.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "agent/api/client/client.h"
#include "agent/client/muster/client.h"
#include "agent/os/descriptor.h"

namespace muster::client {

class ReconnectingClient {
public:
    // REQUIRES: max_backoff is at least 50 ms.
    explicit ReconnectingClient(const Options& options,
                                Duration max_backoff = std::chrono::seconds(2));

    // Returns the client, connecting first if necessary. Returns null if the deadline passes or
    // stop() was called. Throws if permission is denied and no earlier connection has succeeded.
    api::Client* open(api::Deadline deadline);
    // Sends a request until it succeeds, and returns its reply. Returns the agent's error if
    // retrying cannot fix it. Throws if the deadline passes or stop() was called.
    template <class Request, class Reply>
    Result<Reply> call(const api::Command<Request, Reply>& command,
                       const std::type_identity_t<Request>& request, api::Deadline deadline) {
        while (api::Client* const agent = open(deadline)) {
            auto outcome = agent->exchange(command, request, {.deadline = deadline});
            const std::optional<muster::Error> failure = outcome ? outcome->error : outcome.error();
            if (failure && is_temporary(*failure, outcome.has_value())) {
                record_failure(*failure);
                continue;
            }
            record_success();
            return failure ? Result<Reply>(*failure) : std::move(outcome->reply);
        }
        throw error();
    }
    // Returns true if it is connected and no failure was recorded since the last success.
    bool is_working() const { return ready_ && last_error().empty(); }
    // Returns the client if it is connected, even after stop(). Otherwise returns null.
    api::Client* connected() { return ready_ ? &*client_ : nullptr; }
    // Returns the deadline for the response to a request that is sent now.
    api::Deadline response_deadline() const;
    // Records an error and closes the connection. The next open() reconnects after a backoff.
    void record_failure(const muster::Error& error);
    // Closes the connection to abandon a request. The next open() reconnects without a backoff.
    void disconnect();
    // Resets the backoff and clears the last error.
    void record_success();
    // Sleeps until the deadline. Returns early on stop(), on input or if the agent disconnects.
    void sleep(api::Deadline deadline) const;
    // Waits for input from the agent. Returns false if the deadline passes or stop() was called.
    // REQUIRES: open() has returned a client.
    bool wait(api::Deadline deadline);

    // Interrupts any wait and makes every later open() return null.
    void stop() noexcept;
    // Makes stop() also interrupt a request that awaits its reply. Call it before open().
    void cancel_requests_on_stop() { target_.cancel_fd = wake_.get(); }
    bool stopped() const { return stopped_; }
    std::string last_error() const;
    // Returns the exception to throw when open() has timed out.
    client::Error error() const;

private:
    enum class WakeReason : std::uint8_t { Input, Timeout, Stopped };
    // `from_agent` is false for an error of the connection.
    static bool is_temporary(const muster::Error& failure, bool from_agent);
    WakeReason poll(int descriptor, api::Deadline deadline) const;

    // Each performs one step of connecting. They return false on timeout or stop().
    bool connect(api::Deadline deadline);
    bool await_handshake(api::Deadline deadline);

    api::Target target_;
    Duration timeout_;
    Duration max_backoff_;
    os::Descriptor wake_;
    std::optional<api::Client> client_;
    bool ready_ = false;                // client_ has completed the handshake
    bool ever_connected_ = false;       // some connection has completed it
    api::Deadline handshake_deadline_;  // for client_'s handshake
    api::Clock::duration backoff_{};
    api::Clock::time_point next_try_{};
    std::atomic<bool> stopped_{false};
    mutable std::mutex mutex_;  // guards last_error_
    std::string last_error_;
};

// How long to wait for the rest of a record once its first bytes have arrived.
inline constexpr auto partial_record_timeout = std::chrono::milliseconds(100);

// Returns the error for an agent that does not respond.
muster::Error timeout_error();

// Returns now + timeout, or nullopt (no deadline) if the timeout is effectively infinite.
api::Deadline deadline_in(Duration timeout);
// Returns the earlier of two deadlines.
api::Deadline earlier(api::Deadline a, api::Deadline b);

}  // namespace muster::client
