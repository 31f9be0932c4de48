// CommandCalls carries the questions of election::UnfencedCommands between agents, as remote calls.
//
// A question is "waiting-commands " and a list of names, and so is its answer. It reveals nothing
// that `remote_access` protects, so every agent answers it.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <vector>

#include "agent/core/election/unfenced_commands.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/node_driver.h"

namespace muster {

class CommandCalls {
public:
    CommandCalls(EventLoop& loop, NodeDriver& driver) : loop_(loop), driver_(driver) {}

    // Call with each claim of a client. A waiting client repeats it, so no timer is needed.
    void on_claim(const election::LeaseClaim& claim);
    // Answers another member's call. Returns false if the call is of another kind.
    bool serve(const remote::Incoming& call);
    // Returns the commands that run nowhere. REQUIRES: `status` is current, and in view mode.
    std::vector<election::StrandedStandby> stranded(const election::LeaderStatus& status) const;

private:
    Duration ask_interval() const;

    EventLoop& loop_;
    NodeDriver& driver_;
    election::UnfencedCommands commands_;
    TimePoint next_question_ = TimePoint::min();
    Bytes answered_by_;
    std::vector<Bytes> answer_;
};

}  // namespace muster
