// JoinCommand runs the program that the option `join_command` names, and reads seeds from its
// output. The program is a child process, so it cannot delay the event loop.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agent/platform/process/process_pool.h"
#include "agent/runtime/event_loop.h"

namespace muster {

class JoinCommand {
public:
    static constexpr Duration timeout = std::chrono::seconds(30);
    // Seeds are retried every second at first, which a cloud's API would throttle.
    static constexpr Duration min_interval = std::chrono::seconds(10);
    static constexpr std::size_t max_output = std::size_t{64} * 1024;
    static constexpr std::size_t max_seeds = 256;

    struct Output {
        std::vector<std::string> seeds;
        std::string skipped;  // why the first invalid address was skipped, or empty
    };
    using Done = std::function<void(const Result<Output>&)>;

    JoinCommand(EventLoop& loop, std::vector<std::string> arguments, Done done);

    Result<void> open();
    // Starts the program, and returns true, unless it is running or has run within min_interval.
    // `done` is called later.
    bool start(TimePoint now);
    void tick(TimePoint now) { pool_.tick(now); }
    TimePoint next_deadline() const { return pool_.next_deadline(); }

    // Returns the seeds in the program's output. Skips blank lines and comments.
    static Result<Output> read_seeds(const process::ProcessPool::Completion& run);

private:
    EventLoop& loop_;
    const std::vector<std::string> arguments_;
    const Done done_;
    process::ProcessPool pool_;
    TimePoint not_before_ = TimePoint::min();
};

}  // namespace muster
