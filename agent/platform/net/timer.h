// Timer is the agent's only timer. It uses a timerfd on CLOCK_BOOTTIME, because Asio's timers do
// not count time spent in suspend. NTP slews CLOCK_BOOTTIME but not the deadlines, so the timer may
// fire slightly early or late. The callback must check the clock.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <memory>

#include "agent/platform/net/asio_fwd.h"
#include "agent/platform/os/clock.h"

namespace muster::net {

class Timer {
public:
    // Throws std::system_error if the timerfd cannot be created.
    Timer(asio::io_context& loop, os::Clock& clock, std::function<void()> fired);
    ~Timer();

    // Sets the timer to fire once at `deadline`, replacing the previous deadline. `never` disarms
    // it. Does nothing if the deadline is unchanged, so it is cheap to call after every input.
    void arm(TimePoint deadline);

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace muster::net
