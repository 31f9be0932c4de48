// What processes write that a hook has left behind: read and thrown away, since a write to a pipe
// that nobody reads would end them. Ten times a second at most, so that it costs little however
// much it is.
//
// Lives on the agent's thread: when descriptor() is readable, serve(). Thin.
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
    // The error is for a person. Once, before the rest.
    std::optional<Error> open();
    int descriptor() const { return epoll_.get(); }

    // The reading end of a pipe, which does not block. Of too many the first is closed.
    void add(process::Descriptor output);
    void serve(TimePoint now);
    void turn(TimePoint now);
    // When those that were read are read again.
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
