// A connection to the agent that outlasts the agent's restarts. A request connects first if
// necessary. If it fails, the connection is dropped, so that a late reply cannot be mistaken for
// that of the next request.
//
// Thread safety: use it from one thread at a time.
#pragma once

#include <algorithm>
#include <utility>

#include "agent/frontends/api/client/client.h"

namespace muster::api {

// The delay before a retry. It doubles with each failure in a row.
struct Backoff {
    Duration min = {};
    Duration max = min;
};

class ReconnectingClient {
public:
    // A request is abandoned when `cancel_fd` becomes readable.
    explicit ReconnectingClient(Target target, Backoff backoff = {}, int cancel_fd = -1)
        : target_(std::move(target)), backoff_(backoff) {
        target_.cancel_fd = cancel_fd;
    }

    // Makes one attempt, at once, unless it is connected. `deadline` becomes the overall deadline
    // of the new connection.
    Result<void> connect(Deadline deadline = {}) {
        target_.overall_deadline = deadline;
        return client_ ? Result<void>() : adopt(Client::connect(target_));
    }
    // Calls connect(), and returns the Result of `send(client)`.
    template <class Send>
    std::invoke_result_t<Send, Client&> request(Send send, Deadline deadline = {}) {
        if (auto connection = connect(deadline); !connection)
            return connection.error();
        auto result = send(*client_);
        if (!result)
            back_off();
        return result;
    }
    // Like Client::exchange(). `timeout` includes the time to connect.
    template <class Request, class Reply>
    Result<Outcome<Reply>> exchange(const Command<Request, Reply>& command, const Request& body,
                                    Duration timeout) {
        const Deadline end = Clock::now() + timeout;
        return request([&](Client& to) { return to.exchange(command, body, {.deadline = end}); },
                       end);
    }

    // Returns the client, or null if there is no connection.
    Client* connected() { return client_ ? &*client_ : nullptr; }
    bool is_connected() const { return client_.has_value(); }
    void disconnect() { client_.reset(); }
    // Returns when the caller should retry after the last failure.
    Clock::time_point retry_at() const { return retry_at_; }
    void reset_backoff() { delay_ = {}; }

protected:
    void back_off() {
        disconnect();
        delay_ = std::clamp(2 * delay_, backoff_.min, backoff_.max);
        retry_at_ = Clock::now() + delay_;
    }
    Target& target() { return target_; }
    // Keeps a new connection, or backs off.
    Result<void> adopt(Result<Client> client) {
        if (!client) {
            back_off();
            return client.error();
        }
        client_.emplace(*std::move(client));
        return {};
    }

private:
    Target target_;
    std::optional<Client> client_;
    Backoff backoff_;
    Duration delay_{};
    Clock::time_point retry_at_{};
};

}  // namespace muster::api
