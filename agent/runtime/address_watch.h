// AddressWatch tells Discovery when to look at the host's addresses between its periodic checks:
// once a second for a few seconds after the kernel has reported a change. One look is not enough,
// because the routes of a new address are added after it.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <utility>

#include "agent/platform/os/descriptor.h"
#include "agent/runtime/event_loop.h"

namespace muster {

class AddressWatch {
public:
    // While `is_urgent` returns true, the first look follows a notification without delay.
    AddressWatch(EventLoop& loop, std::function<bool()> is_urgent)
        : loop_(loop), is_urgent_(std::move(is_urgent)) {}

    // Subscribes to the kernel's notifications. Without them, no look is ever due.
    void start();
    // Returns true if a look is due, and schedules the next one.
    bool take_due(TimePoint now);
    TimePoint next_deadline() const { return next_look_; }

private:
    void on_notification();

    EventLoop& loop_;
    const std::function<bool()> is_urgent_;
    os::Descriptor notifications_;
    TimePoint next_look_ = never;
    unsigned looks_left_ = 0;
};

}  // namespace muster
