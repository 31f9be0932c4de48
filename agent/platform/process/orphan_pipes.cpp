#include "agent/platform/process/orphan_pipes.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

#include "swim/base/errno_text.h"

namespace muster::process {

namespace {

constexpr std::size_t pipe_capacity = std::size_t{64} * 1024;
constexpr Duration read_interval = std::chrono::milliseconds(100);

}  // namespace

Result<void> OrphanPipes::open() {
    epoll_ = os::Descriptor(epoll_create1(EPOLL_CLOEXEC));
    if (!epoll_) {
        return Error{"cannot create an epoll instance for the output of commands: " +
                     errno_text(errno)};
    }
    return {};
}

void OrphanPipes::watch(const Output& output, bool watched) const {
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.fd = output.pipe.get();
    (void)epoll_ctl(epoll_.get(), watched ? EPOLL_CTL_ADD : EPOLL_CTL_DEL, output.pipe.get(),
                    &event);
}

void OrphanPipes::add(os::Descriptor output) {
    if (outputs_.size() == max_pipes)
        outputs_.pop_front();  // closing also removes it from the epoll set
    outputs_.push_back({std::move(output)});
    watch(outputs_.back(), true);
}

void OrphanPipes::on_readable(TimePoint now) {
    epoll_event events[16];
    const int count = epoll_wait(epoll_.get(), events, 16, 0);
    for (int i = 0; i < count; ++i) {
        const int ready = events[i].data.fd;
        const auto output = std::ranges::find_if(
            outputs_, [ready](const Output& each) { return each.pipe.get() == ready; });
        if (output == outputs_.end())
            continue;
        char discarded[pipe_capacity];
        const ssize_t size = read(ready, discarded, sizeof discarded);
        if (size == 0) {
            outputs_.erase(output);
        } else if (size > 0) {
            watch(*output, false);
            output->paused = true;
            resume_at_ = std::min(resume_at_, now + read_interval);
        }
    }
}

void OrphanPipes::tick(TimePoint now) {
    if (now < resume_at_)
        return;
    resume_at_ = never;
    for (Output& output : outputs_)
        if (std::exchange(output.paused, false))
            watch(output, true);
}

}  // namespace muster::process
