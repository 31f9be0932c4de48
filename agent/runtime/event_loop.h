// EventLoop is the agent's one Asio loop, with its clock and its single timer.
//
// After each handler, the timer is armed for the earliest deadline of any part of the agent.
//
// Thread safety: post() may be called from any thread. Call everything else on the loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "agent/features/diagnostics/loop_lag.h"
#include "agent/platform/net/asio_fwd.h"
#include "agent/platform/net/timer.h"
#include "agent/platform/os/clock.h"

namespace muster {

class EventLoop {
public:
    using Task = std::function<void()>;

    EventLoop(std::function<TimePoint()> next_deadline, Task on_timer);
    ~EventLoop();
    EventLoop(const EventLoop&) = delete;
    EventLoop& operator=(const EventLoop&) = delete;

    // Runs until stop() is called.
    void run();
    void stop();
    bool stopped() const;

    // Runs the task in a later iteration of the loop.
    void post(Task task);
    // Returns post() as a function, for parts that own a thread.
    std::function<void(Task)> poster();

    // Calls `on_readable` whenever the descriptor is readable. The caller keeps owning it.
    // REQUIRES: fd stays open until release_watches().
    void watch(int fd, Task on_readable);
    void release_watches();

    // Records how late the timer is. Call at the start of each tick.
    void begin_tick();
    // Returns how long ago the timer should have fired, or zero.
    Duration overdue() const;
    const diagnostics::LoopLag& lag() const { return lag_; }

    asio::io_context& io() { return *io_; }
    os::Clock& clock() const { return clock_; }
    TimePoint now() const { return clock_.now(); }

private:
    struct Watch;

    void rearm();

    const std::function<TimePoint()> next_deadline_;
    const std::unique_ptr<asio::io_context> io_;
    mutable os::Clock clock_;
    net::Timer timer_;
    TimePoint armed_for_ = never;
    bool has_ticked_ = false;  // since the timer was last armed
    diagnostics::LoopLag lag_;
    std::vector<std::shared_ptr<Watch>> watches_;
};

}  // namespace muster
