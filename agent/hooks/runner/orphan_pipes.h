// OrphanPipes reads and discards the output of processes that outlive their hook. Without a reader,
// their next write would kill them. Each pipe is read about ten times a second at most, which
// bounds the cost however much is written.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>

#include "agent/os/descriptor.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::hooks {

class Leftovers {
public:
    // Call once, before any other method.
    std::optional<Error> open();
    // Call on_readable() when this descriptor is readable.
    int descriptor() const { return epoll_.get(); }

    // Takes the non-blocking read end of a pipe. At max_pipes, the oldest pipe is closed.
    void add(process::Descriptor output);
    void serve(TimePoint now);
    void turn(TimePoint now);
    // Returns when paused pipes are watched again.
    TimePoint next_deadline() const { return rests_until_; }

    static constexpr std::size_t most = 64;

private:
    struct Output {
        process::Descriptor pipe;
        bool rests = false;
    };
    void watch(const Output& output, bool watched) const;

    process::Descriptor epoll_;
    std::deque<Output> outputs_;
    TimePoint rests_until_ = never;
};

}  // namespace muster::hooks
