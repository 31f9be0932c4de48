#include "agent/hooks/runner/orphan_pipes.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

#include "swim/base/errno_text.h"

namespace muster::hooks {

namespace {

constexpr std::size_t a_full_pipe = std::size_t{64} * 1024;
constexpr Duration rest = std::chrono::milliseconds(100);

}  // namespace

std::optional<Error> Leftovers::open() {
    epoll_ = process::Descriptor(epoll_create1(EPOLL_CLOEXEC));
    if (!epoll_)
        return Error{"cannot wait for what hooks leave behind: " + errno_text(errno)};
    return std::nullopt;
}

void Leftovers::watch(const Output& output, bool watched) const {
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.fd = output.pipe.get();
    (void)epoll_ctl(epoll_.get(), watched ? EPOLL_CTL_ADD : EPOLL_CTL_DEL, output.pipe.get(),
                    &event);
}

void Leftovers::add(process::Descriptor output) {
    if (outputs_.size() == most)
        outputs_.pop_front();  // closing also removes it from the epoll set
    outputs_.push_back({std::move(output)});
    watch(outputs_.back(), true);
}

void Leftovers::serve(TimePoint now) {
    epoll_event events[16];
    const int count = epoll_wait(epoll_.get(), events, 16, 0);
    for (int i = 0; i < count; ++i) {
        const int ready = events[i].data.fd;
        const auto output =
            std::find_if(outputs_.begin(), outputs_.end(),
                         [ready](const Output& each) { return each.pipe.get() == ready; });
        if (output == outputs_.end())
            continue;
        char unwanted[a_full_pipe];
        const ssize_t size = read(ready, unwanted, sizeof unwanted);
        if (size == 0) {
            outputs_.erase(output);
        } else if (size > 0) {
            watch(*output, false);
            output->rests = true;
            rests_until_ = std::min(rests_until_, now + rest);
        }
    }
}

void Leftovers::turn(TimePoint now) {
    if (now < rests_until_)
        return;
    rests_until_ = never;
    for (Output& output : outputs_) {
        if (std::exchange(output.rests, false))
            watch(output, true);
    }
}

}  // namespace muster::hooks
