// Shutdown decides when the agent exits: after a graceful leave, or after a stop for a restart.
// Both have a deadline, so the agent exits even if no peer responds.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <algorithm>
#include <functional>

#include "agent/core/cluster/config.h"
#include "agent/features/hooks/runner/dispatcher.h"
#include "agent/platform/log/log.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/node_driver.h"
#include "agent/storage/journal/journal.h"

namespace muster {

class Shutdown {
public:
    // `on_exit` stops the agent.
    Shutdown(EventLoop& loop, NodeDriver& driver, hooks::Dispatcher& hooks,
             const journal::Journal& journal, Log& log, const cluster::Config& timing,
             std::function<void()> on_exit);

    // Starts a graceful leave. `reason` is logged.
    void leave(const char* reason, LeaveKind kind, NodeDriver::Done done);
    // Resigns leadership and exits without leaving.
    void stop_for_restart();
    // Call when the node reports that its leave is complete.
    void on_left();

    // Exits if the leave or the resignation has timed out. Returns whether it did.
    bool exit_if_overdue(TimePoint now);
    // Exits once all hooks have finished, the watches have been sent the last events and the user
    // events that a restart would lose have been gossiped, or their grace periods have expired.
    // Unfinished deliveries stay in the outbox and run after the next start. Does nothing unless
    // shutdown waits for hooks.
    void maybe_exit(TimePoint now);
    // Calls maybe_exit() in a later iteration of the loop.
    void maybe_exit_later();
    TimePoint next_deadline() const {
        return std::min({leave_deadline_, hook_deadline_, next_poll_});
    }

    bool in_progress() const { return leaving_ || restarting_; }
    // Returns the longest that a leave can take, not counting hooks.
    Duration longest_leave() const;

private:
    Duration lease() const;
    void wait_for_hooks();
    bool are_watches_behind() const;
    bool would_restart_lose_events() const;

    EventLoop& loop_;
    NodeDriver& driver_;
    hooks::Dispatcher& hooks_;
    const journal::Journal& journal_;
    Log& log_;
    const Duration broadcast_time_;  // the longest that the node needs to announce a leave
    const std::function<void()> on_exit_;

    bool leaving_ = false;
    bool restarting_ = false;
    TimePoint leave_deadline_ = never;
    TimePoint hook_deadline_ = never;
    TimePoint event_deadline_ = never;
    TimePoint next_poll_ = never;  // while the exit waits for events
};

}  // namespace muster
