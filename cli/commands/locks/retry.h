// Repeats a request until the leader has handled it, for the commands that hold no lease.
#pragma once

#include <algorithm>
#include <type_traits>

#include "agent/frontends/api/client/lock_exchange.h"
#include "agent/frontends/api/client/reconnecting_client.h"
#include "agent/platform/format/duration.h"
#include "cli/commands/locks/text.h"
#include "cli/commands/services/errors.h"

namespace muster::cli {

// Long enough for an election, or for a restart of the agent.
inline constexpr Duration default_retry_time = std::chrono::seconds(30);

// Returns the first reply that is not `unavailable`. Fails if the request is rejected, and with
// ErrorCode::NoLeader if `wait` has passed since `start` and the request may still have taken
// effect. Retries are reported only on a terminal, because cron would mail the output.
template <class Request>
Result<api::LockReply> request_until_handled(const Context& context,
                                             const api::Command<Request, api::LockReply>& command,
                                             const Request& first, Duration wait,
                                             Clock::time_point start = Clock::now()) {
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): some requests change below
    Request request = first;
    api::ReconnectingClient link(context.target());
    RetryLog log(context);
    bool in_doubt = false;
    for (;;) {
        auto outcome = link.exchange(command, request, api::lock_reply_timeout);
        if (!outcome && is_setup_error(outcome.error()))
            return outcome.error();
        if (outcome && outcome->error)
            return *outcome->error;
        // An unlock or a removal that times out returns the token that it found. Send that token in
        // each retry, so that a retry cannot release a newer hold. Also keep it in the reply, so
        // that the command reports the release even if an earlier attempt performed it.
        if constexpr (std::is_same_v<Request, api::LockUnkeepRequest> ||
                      std::is_same_v<Request, api::JobRemoveRequest>) {
            if (outcome) {
                outcome->reply.token = request.token =
                    std::max(request.token, outcome->reply.token);
            }
        }
        if (outcome && outcome->reply.state != locks::State::Unavailable)
            return outcome->reply;
        in_doubt = in_doubt || outcome || outcome.error().code != ErrorCode::NoAgent;
        const std::string& problem = outcome ? outcome->reply.reason : outcome.error().text;
        if (Clock::now() - start >= wait) {
            return Error{"timed out after " + format::duration_to_string(wait) + ": " + problem,
                         in_doubt ? ErrorCode::NoLeader : ErrorCode::NoAgent};
        }
        if (context.terminal().is_interactive())
            log.failed(problem + "; retrying");
        wait_for_input(-1, Clock::now() + locks::retry_interval);
    }
}

}  // namespace muster::cli
