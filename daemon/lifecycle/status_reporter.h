// Decides which sd_notify messages to send, and when, given the agent's status and the time. Pure.
//
// - READY is sent once the agent is ready, or after `ready_timeout`.
// - STATUS is sent with the first READY, and otherwise when it changes, at most once a second.
// - WATCHDOG is sent twice per watchdog timeout, unless the agent's timers are overdue. The
//   watchdog thus catches both a blocked event loop and one that runs without doing its work.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agent/agent.h"
#include "swim/base/time.h"

namespace muster {

// Returns, for example, "3 members alive, 1 not; leader n1, term 4; 3 voters reachable, 2 needed".
std::string status_text(const AgentStatus& agent_status);

class StatusReporter {
public:
    struct Timeouts {
        Duration ready_timeout{};
        std::optional<Duration> watchdog;  // the manager kills the process after this much silence
    };
    StatusReporter(Timeouts timeouts, TimePoint started);

    // Counts `ready_timeout` from `now`. Call when the agent has begun to look for its cluster.
    void on_agent_started(TimePoint now) { started_ = now; }
    // Returns the message to send now, or an empty string if there is none.
    std::string next(TimePoint now, const AgentStatus& agent_status);
    // Call if the last message could not be sent. next() then repeats its contents.
    void on_send_failed();
    // Returns the longest time to wait before calling next() again.
    Duration poll_interval() const;

    // Returns the first message, which extends the manager's startup timeout.
    std::string starting() const;
    // Returns the message that announces a reload. The following next() reports its completion.
    std::string reloading(std::uint64_t monotonic_us);
    // Returns the message that announces shutdown. Later calls return an empty string.
    std::string stopping(Duration timeout);

    bool ready() const { return ready_; }
    // Returns true if READY was sent before the agent had a view.
    bool ready_alone() const { return ready_alone_; }

private:
    Timeouts timeouts_;
    TimePoint started_;
    TimePoint next_status_;
    TimePoint next_keepalive_;
    std::string last_status_;
    bool ready_ = false;
    bool ready_alone_ = false;
    bool ready_pending_ = false;
    bool stopping_ = false;
};

}  // namespace muster
