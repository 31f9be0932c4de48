// Attacher keeps an instance attached to the agent for `muster service run`. It attaches once the
// instance's port accepts connections and it is ready, and again whenever the agent restarts.
// Destroying it closes the connection, which detaches the instance.
//
// Thread safety: use it from one thread. Every wait ends when `cancel_fd` becomes readable.
#pragma once

#include "agent/frontends/api/client/reconnecting_client.h"
#include "agent/frontends/api/protocol/local_services.h"
#include "agent/frontends/api/protocol/services.h"
#include "cli/commands/services/errors.h"
#include "cli/commands/services/readiness.h"

namespace muster::cli {

class Attacher {
public:
    // REQUIRES: `context` outlives the attacher, and `cancel_fd` is valid.
    Attacher(const Context& context, api::ServiceAttachRequest request, Readiness readiness,
             int cancel_fd);

    // Attaches, and stays attached until `cancel_fd` is readable. Reports problems and retries.
    void run_until_cancelled();
    // Detaches, and tells the agent that the stop is planned.
    void announce_stop();
    // Returns true if the instance has been attached at some time.
    bool was_attached() const { return was_attached_; }

private:
    Result<void> try_attach(Client& client, bool is_new);
    bool is_ready();
    void disconnect();
    bool is_cancelled() const { return wait_for_input(cancel_fd_, Clock::now()); }

    const int cancel_fd_;
    api::ReconnectingClient link_;
    const api::ServiceAttachRequest request_;
    Readiness readiness_;  // empty once it has passed
    RetryLog log_;
    const Clock::time_point started_ = Clock::now();
    Endpoint endpoint_;           // looked up once for each connection
    std::uint64_t failures_ = 0;  // in a row, while an agent was running
    bool attached_ = false;
    bool was_attached_ = false;
};

// Returns an error if `request` can never be attached, so that the command should not be started.
// An agent that is not running is not an error, because the service must not depend on it.
Result<void> check_attachable(const Context& context, const api::ServiceAttachRequest& request);

}  // namespace muster::cli
