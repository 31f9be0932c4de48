// InstanceFeed reads successive lists from the agent with blocking requests, and reconnects.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/frontends/api/client/reconnecting_client.h"
#include "agent/frontends/api/protocol/services.h"
#include "cli/context.h"

namespace muster::cli {

class InstanceFeed {
public:
    InstanceFeed(Target target, api::ServicesRequest request, int cancel_fd = -1)
        : link_(std::move(target), {}, cancel_fd), request_(std::move(request)) {}

    // Waits up to `max_wait` for the view to change, and returns the current list in any case.
    Result<api::ServicesReply> next(Clock::duration max_wait) {
        Result<api::ServicesReply> reply = read(max_wait);
        if (!reply) {
            reset(reply.error());
            return reply;
        }
        // Loading can end by a timeout, which does not change the view.
        next_index_ = reply->loading && !reply->incomplete.empty() ? 0 : reply->index + 1;
        is_trusted_ = is_trusted_ || std::ranges::any_of(reply->instances, [](const auto& each) {
                          return each.healthy;
                      });
        return reply;
    }

    // Returns false until the agent has listed a healthy instance on this connection. One that has
    // restarted without seeds counts as joined before any member has reached it.
    bool is_trusted() const { return is_trusted_; }

    // REQUIRES: the last call of next() succeeded.
    template <class Request, class Reply>
    Result<Reply> call(const api::Command<Request, Reply>& command, const Request& request = {}) {
        Result<Reply> reply = link_.connected()->call(command, request);
        if (!reply)
            reset(reply.error());
        return reply;
    }

private:
    static constexpr auto reply_timeout = std::chrono::seconds(10);

    void reset(const Error& error) {
        next_index_ = 0;
        is_trusted_ = false;
        if (error.code != ErrorCode::NotJoined)
            link_.disconnect();
    }

    Result<api::ServicesReply> read(Clock::duration max_wait) {
        if (auto result = link_.connect(); !result)
            return result.error();
        if (next_index_ != 0 && max_wait > Clock::duration::zero()) {
            auto outcome =
                link_.connected()->exchange(commands::services, request_,
                                            {.min_index = next_index_,
                                             .max_wait = max_wait,
                                             .deadline = Clock::now() + max_wait + reply_timeout});
            if (!outcome)
                return outcome.error();
            if (!outcome->error)
                return std::move(outcome->reply);
            // The wait timed out. Any other error recurs in the request below.
        }
        return link_.connected()->call(commands::services, request_);
    }

    api::ReconnectingClient link_;
    const api::ServicesRequest request_;
    std::uint64_t next_index_ = 0;  // 0 if the next request must not wait
    bool is_trusted_ = false;
};

}  // namespace muster::cli
