// A summary of the agent's state at one moment, for the service manager.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "agent/core/election/config.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster {

struct AgentStatus {
    std::size_t alive = 0;       // reachable members, including this agent
    std::size_t known = 0;       // reachable members plus those that have failed or are remembered
    bool joined = false;         // the agent is ready: it has a view, and can list services
    bool shutting_down = false;  // the agent is shutting down or has stopped
    Duration overdue{};          // how long ago the event loop should have run its timer
    election::Mode mode = election::Mode::Off;
    std::optional<Bytes> leader;
    std::optional<std::uint64_t> term;
    unsigned voters_reachable = 0;  // only in quorum mode
    unsigned voters_needed = 0;
    bool drained = false;
    bool unencrypted = false;  // see StatusController::encryption_note()
};

}  // namespace muster
