// LeaderHooks serves the hooks of a cluster that has no voters. It records `unfenced-leader` for
// those that ask for it, and logs those that wait for an election.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <string>
#include <vector>

#include "agent/controllers/hook_controller.h"
#include "agent/platform/log/log.h"

namespace muster {

class LeaderHooks {
public:
    LeaderHooks(const NodeDriver& driver, const HookController& hooks, journal::Journal& journal,
                Log& log)
        : driver_(driver), hooks_(hooks), journal_(journal), log_(log) {}

    // It needs no deadline, because the agent ticks for each probe.
    void tick(TimePoint now);

private:
    void record_leader(TimePoint now);
    void log_new_notes();

    const NodeDriver& driver_;
    const HookController& hooks_;
    journal::Journal& journal_;
    Log& log_;
    Bytes leader_;  // as last recorded
    std::vector<std::string> logged_;
    TimePoint next_review_ = TimePoint::min();
};

}  // namespace muster
