// OrphanPipes reads and discards the output of processes that outlive their parent. Without a
// reader, their next write would kill them. Each pipe is read about ten times a second at most,
// which bounds the cost however much is written.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstddef>
#include <deque>

#include "agent/platform/os/descriptor.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::process {

class OrphanPipes {
public:
    // Call once, before any other method.
    Result<void> open();
    // Call on_readable() when this descriptor is readable.
    int descriptor() const { return epoll_.get(); }

    // Takes the non-blocking read end of a pipe. At max_pipes, the oldest pipe is closed.
    void add(os::Descriptor output);
    void on_readable(TimePoint now);
    void tick(TimePoint now);
    // Returns when paused pipes are watched again.
    TimePoint next_deadline() const { return resume_at_; }

    static constexpr std::size_t max_pipes = 64;

private:
    struct Output {
        os::Descriptor pipe;
        bool paused = false;
    };
    void watch(const Output& output, bool watched) const;

    os::Descriptor epoll_;
    std::deque<Output> outputs_;
    TimePoint resume_at_ = never;
};

}  // namespace muster::process
