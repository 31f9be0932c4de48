#include "agent/platform/net/timer.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <system_error>

namespace muster::net {

namespace {

int new_timerfd() {
    const int fd = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
    if (fd < 0)
        throw std::system_error(errno, std::generic_category(), "cannot create a timer");
    return fd;
}

}  // namespace

struct Timer::Impl : std::enable_shared_from_this<Impl> {
    Impl(asio::io_context& loop, os::Clock& a_clock, std::function<void()> when_fired)
        : descriptor(loop, new_timerfd()), clock(a_clock), fired(std::move(when_fired)) {}

    void wait() {
        descriptor.async_wait(asio::posix::stream_descriptor::wait_read,
                              [self = shared_from_this()](const asio::error_code& error) {
                                  if (!error)
                                      self->on_readable();
                              });
    }

    void on_readable() {
        armed = never;
        fired();
        // Re-arming clears the descriptor's readiness. If the callback did not re-arm, read it.
        std::uint64_t expirations = 0;
        if (armed == never)
            (void)!read(descriptor.native_handle(), &expirations, sizeof expirations);
        wait();
    }

    asio::posix::stream_descriptor descriptor;
    os::Clock& clock;
    std::function<void()> fired;
    TimePoint armed = never;
};

Timer::Timer(asio::io_context& loop, os::Clock& clock, std::function<void()> fired)
    : impl_(std::make_shared<Impl>(loop, clock, std::move(fired))) {
    impl_->wait();
}

Timer::~Timer() {
    asio::error_code ignored;
    impl_->descriptor.close(ignored);
}

void Timer::arm(TimePoint deadline) {
    if (deadline == impl_->armed)
        return;
    impl_->armed = deadline;
    itimerspec at{};
    if (deadline != never) {
        // A zero value would disarm the timer.
        const Duration remaining = std::max(deadline - impl_->clock.now(), Duration(1));
        const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(remaining);
        at.it_value.tv_sec = seconds.count();
        at.it_value.tv_nsec = (remaining - seconds).count();
    }
    timerfd_settime(impl_->descriptor.native_handle(), 0, &at, nullptr);
}

}  // namespace muster::net
