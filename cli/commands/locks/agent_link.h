// AgentLink is a connection to the agent that outlasts the agent's restarts. A request connects
// first if necessary. If it gets no reply, the connection is dropped, so that a late reply cannot
// be mistaken for that of the next request.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "agent/api/protocol/locks.h"
#include "cli/context.h"

namespace muster::cli {

class AgentLink {
public:
    // The agent replies to a lock request within a second, even without a leader.
    static constexpr Duration reply_timeout = std::chrono::seconds(3);

    // A request is abandoned when `cancel_fd` becomes readable.
    explicit AgentLink(Target target, int cancel_fd = -1) : target_(std::move(target)) {
        target_.cancel_fd = cancel_fd;
    }

    // Returns `send(client, deadline)`, a Result whose error means that no reply arrived. Takes at
    // most `timeout` or reply_timeout, whichever is shorter.
    template <class Send>
    auto request(Send send, Duration timeout = reply_timeout)
        -> decltype(send(std::declval<Client&>(), Deadline())) {
        const Deadline deadline = Clock::now() + std::min(timeout, reply_timeout);
        if (!client_) {
            target_.overall_deadline = deadline;
            Result<Client> client = Client::connect(target_);
            if (!client)
                return client.error();
            client_.emplace(*std::move(client));
        }
        auto result = send(*client_, deadline);
        if (!result)
            client_.reset();
        return result;
    }

    template <class Request, class Reply>
    Result<api::Outcome<Reply>> exchange(const api::Command<Request, Reply>& command,
                                         const Request& body, Duration timeout = reply_timeout) {
        return request(
            [&](Client& client, Deadline deadline) {
                return client.exchange(command, body, {.deadline = deadline});
            },
            timeout);
    }

private:
    Target target_;
    std::optional<Client> client_;
};

}  // namespace muster::cli
