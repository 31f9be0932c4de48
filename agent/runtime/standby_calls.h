// StandbyCalls carries the questions of hooks on the leader between agents, as remote calls
// (agent/features/hooks/leader/messages.h). It also asks the voters for hooks that need a quorum.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <utility>

#include "agent/features/hooks/runner/dispatcher.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/node_driver.h"

namespace muster {

class StandbyCalls {
public:
    // `on_reply` is called after each question has ended.
    StandbyCalls(EventLoop& loop, NodeDriver& driver, hooks::Dispatcher& dispatcher,
                 std::function<void()> on_reply)
        : loop_(loop),
          driver_(driver),
          dispatcher_(dispatcher),
          on_reply_(std::move(on_reply)),
          started_at_(loop.now()) {}

    Duration uptime() const { return loop_.now() - started_at_; }
    void ask(const hooks::Question& question);
    void look_up_leader();
    // Answers another member's call. Returns false if the call is of another kind.
    bool serve(const remote::Incoming& call);

private:
    EventLoop& loop_;
    NodeDriver& driver_;
    hooks::Dispatcher& dispatcher_;
    const std::function<void()> on_reply_;
    const TimePoint started_at_;
};

}  // namespace muster
