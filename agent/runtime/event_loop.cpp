#include "agent/runtime/event_loop.h"

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/post.hpp>
#include <utility>

namespace muster {

struct EventLoop::Watch : std::enable_shared_from_this<Watch> {
    Watch(asio::io_context& io, int fd, Task task)
        : descriptor(io, fd), on_readable(std::move(task)) {}

    void wait() {
        descriptor.async_wait(asio::posix::stream_descriptor::wait_read,
                              [self = shared_from_this()](const asio::error_code& error) {
                                  if (error)
                                      return;
                                  self->on_readable();
                                  self->wait();
                              });
    }

    asio::posix::stream_descriptor descriptor;
    Task on_readable;
};

EventLoop::EventLoop(std::function<TimePoint()> next_deadline, Task on_timer)
    : next_deadline_(std::move(next_deadline)),
      io_(std::make_unique<asio::io_context>(/*concurrency_hint=*/1)),
      timer_(*io_, clock_, [this, fired = std::move(on_timer)] {
          fired();
          if (!stopped())
              rearm();  // saves the timer a read of its descriptor
      }) {}

EventLoop::~EventLoop() = default;

void EventLoop::run() {
    while (!stopped()) {
        rearm();
        io_->run_one();
    }
}

void EventLoop::stop() {
    io_->stop();
}

bool EventLoop::stopped() const {
    return io_->stopped();
}

void EventLoop::post(Task task) {
    asio::post(*io_, std::move(task));
}

std::function<void(EventLoop::Task)> EventLoop::poster() {
    return [this](Task task) { post(std::move(task)); };
}

void EventLoop::watch(int fd, Task on_readable) {
    watches_.push_back(std::make_shared<Watch>(*io_, fd, std::move(on_readable)));
    watches_.back()->wait();
}

void EventLoop::release_watches() {
    for (const auto& each : watches_)
        each->descriptor.release();
    watches_.clear();
}

void EventLoop::rearm() {
    const TimePoint current = now();
    if (!std::exchange(has_ticked_, false) && armed_for_ <= current)
        return;  // a tick is already due
    const TimePoint next = next_deadline_();
    // A deadline can move into the past, as a suspicion's does when it is confirmed. That does not
    // make the loop late, so lag is counted only from when the timer was already due.
    armed_for_ = next < current ? std::clamp(armed_for_, next, current) : next;
    timer_.arm(armed_for_);
}

void EventLoop::begin_tick() {
    const TimePoint began = now();
    has_ticked_ = true;
    lag_.record(began, std::exchange(armed_for_, began));
}

Duration EventLoop::overdue() const {
    return armed_for_ == never ? Duration::zero() : std::max(Duration::zero(), now() - armed_for_);
}

}  // namespace muster
