#include "agent/platform/process/process_pool.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <set>
#include <utility>
#include <vector>

#include "swim/base/errno_text.h"

namespace muster::process {

namespace {

constexpr std::uint64_t orphan_pipes_id = 0;  // run ids start at 1

}  // namespace

ProcessPool::~ProcessPool() {
    // Child does not kill a group whose leader has already exited, so do it here.
    for (const auto& [id, run] : running_)
        if (run.end)
            run.child.signal(SIGKILL);
    running_.clear();
    if (epoll_ >= 0)
        close(epoll_);
}

Result<void> ProcessPool::open() {
    epoll_ = epoll_create1(EPOLL_CLOEXEC);
    if (epoll_ < 0)
        return Error{"cannot create an epoll instance for commands: " + errno_text(errno)};
    if (auto result = orphan_pipes_.open(); !result)
        return result;
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.u64 = orphan_pipes_id;
    (void)epoll_ctl(epoll_, EPOLL_CTL_ADD, orphan_pipes_.descriptor(), &event);
    return {};
}

void ProcessPool::watch(std::uint64_t id, const Run& run) const {
    for (const int fd : run.child.descriptors()) {
        epoll_event event{};
        event.events = EPOLLIN;
        event.data.u64 = id;
        (void)epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event);
    }
}

void ProcessPool::unwatch(const Run& run) const {
    for (const int fd : run.child.descriptors())
        (void)epoll_ctl(epoll_, EPOLL_CTL_DEL, fd, nullptr);
}

Result<void> ProcessPool::start(const Command& command, TimePoint now, Duration timeout, Done done,
                                Reader reader) {
    Result<Child> child = Child::start(command);
    if (!child)
        return child.error();
    const std::uint64_t id = ++last_id_;
    const Run& run =
        running_
            .emplace(id, Run{*std::move(child), std::move(done), std::move(reader), now + timeout,
                             /*timed_out=*/false})
            .first->second;
    watch(id, run);
    return {};
}

void ProcessPool::on_readable(TimePoint now) {
    epoll_event events[16];
    const int count = epoll_wait(epoll_, events, 16, 0);
    std::set<std::uint64_t> ready;
    for (int i = 0; i < count; ++i) {
        const std::uint64_t id = events[i].data.u64;  // copied because the field is unaligned
        ready.insert(id);
    }
    if (ready.contains(orphan_pipes_id))
        orphan_pipes_.on_readable(now);
    for (const std::uint64_t id : ready) {
        const auto found = running_.find(id);
        if (found == running_.end())
            continue;
        Run& run = found->second;
        unwatch(run);
        Bytes output;
        run.end = run.child.process_events(run.reader ? &output : nullptr);
        if (!output.empty() && !run.timed_out && run.reader(output)) {
            run.reader = nullptr;
            run.timed_out = run.killed = true;  // so tick() sends SIGKILL, with no grace period
            run.deadline = std::min(run.deadline, now + linger_time);
        }
        if (!run.end)
            watch(id, run);
        else if (run.killed || !run.child.is_terminating())
            finish(found);
        else
            run.recheck_at = now + recheck_delay;
    }
}

void ProcessPool::finish(std::map<std::uint64_t, Run>::iterator run) {
    Run finished = std::move(run->second);
    running_.erase(run);
    // After a timeout, no process of the group may survive.
    if (finished.timed_out)
        finished.child.signal(SIGKILL);
    else if (os::Descriptor output = finished.child.take_output())
        orphan_pipes_.add(std::move(output));
    finished.done({*finished.end, finished.timed_out});
}

void ProcessPool::tick(TimePoint now) {
    orphan_pipes_.tick(now);
    std::vector<std::uint64_t> due;
    for (auto& [id, run] : running_) {
        if (now >= run.recheck_at) {
            run.recheck_at = now + recheck_delay;
            if (!run.child.is_terminating())
                run.deadline = now;
        }
        if (now >= run.deadline)
            due.push_back(id);
    }
    for (const std::uint64_t id : due) {
        // A `done` callback may call tick() again and finish other runs, so check each one afresh.
        const auto current = running_.find(id);
        if (current == running_.end() || now < current->second.deadline)
            continue;
        Run& run = current->second;
        if (run.end) {
            finish(current);
            continue;
        }
        run.killed = run.timed_out;
        if (run.killed)
            run.child.signal(SIGKILL);
        else
            run.child.terminate();
        run.timed_out = true;
        run.deadline = now + grace_period;
    }
}

TimePoint ProcessPool::next_deadline() const {
    TimePoint next = orphan_pipes_.next_deadline();
    for (const auto& [id, run] : running_)
        next = std::min({next, run.deadline, run.recheck_at});
    return next;
}

}  // namespace muster::process
