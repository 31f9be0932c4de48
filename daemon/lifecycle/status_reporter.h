// What a service manager is told, and when: ready, how it stands, that the loop goes round, that it
// ends. Texts in sd_notify's words out; how the agent is, and the time, in. Pure.
//
// - Ready once another member was met; where there is nobody to be met, at once; or when
//   `ready_timeout` has passed.
// - The status when it has changed, at most once a second.
// - The watchdog twice in its time, unless what was due is not done: a loop that stands still asks
//   for nothing here, and one that goes round without doing its work is not fed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agent/agent.h"
#include "swim/base/time.h"

namespace muster {

// "3 members alive, 1 not; leader n1, term 4; 3 voters reachable, 2 needed"
std::string status_text(const Pulse& pulse);

class ServiceReports {
public:
    struct Rules {
        Duration ready_timeout{};
        std::optional<Duration> watchdog;  // the manager ends us after so long without a word
    };
    ServiceReports(Rules rules, TimePoint started);

    // What is to be told now, as one message; empty: nothing.
    std::string next(TimePoint now, const Pulse& pulse);
    // The last message was not taken: it is told again.
    void not_taken();
    // When next() is worth calling again, at the latest.
    Duration pace() const;

    // The first message: how long the start may take.
    std::string starting() const;
    // The configuration is read again from now on; next() tells when that is over.
    std::string reloading(std::uint64_t monotonic_us);
    // Once; then empty.
    std::string stopping(Duration at_most);

    bool ready() const { return ready_; }
    // It is ready though nobody was met: for the log.
    bool ready_alone() const { return ready_alone_; }

private:
    Rules rules_;
    TimePoint started_;
    TimePoint next_status_;
    TimePoint next_feed_;
    std::string told_;  // the status
    bool ready_ = false;
    bool ready_alone_ = false;
    bool reloads_ = false;
    bool stops_ = false;
};

}  // namespace muster
