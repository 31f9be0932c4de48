// ProcessPool runs the processes of hooks and health checks, and enforces their timeouts.
//
// One descriptor covers all processes. Call on_readable() when it is readable.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "agent/platform/process/child.h"
#include "agent/platform/process/orphan_pipes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::process {

class ProcessPool {
public:
    struct Completion {
        ExitResult end;
        bool timed_out = false;
        std::string error = {};  // from the hooks' runner: why the run has no exit code of its own
    };
    using Done = std::function<void(const Completion&)>;
    // Receives output as it arrives, and may call start(). Once it returns true it gets no more,
    // and the process has `linger_time` to exit. The process then counts as timed out.
    using Reader = std::function<bool(BytesView)>;

    ProcessPool() = default;
    // Kills the running processes without calling their `done` callbacks.
    ~ProcessPool();
    ProcessPool(const ProcessPool&) = delete;
    ProcessPool& operator=(const ProcessPool&) = delete;

    // Call once, before start().
    Result<void> open();
    int descriptor() const { return epoll_; }

    // Starts a process. Unless this returns an error, `done` is called once, from on_readable() or
    // tick().
    Result<void> start(const Command& command, TimePoint now, Duration timeout, Done done,
                       Reader reader = {});
    void on_readable(TimePoint now);
    // Terminates each process that has timed out, and kills its group after the grace period. Its
    // descendants get the grace period too, even if the process itself exits at once.
    void tick(TimePoint now);
    TimePoint next_deadline() const;
    std::size_t count() const { return running_.size(); }

    static constexpr Duration grace_period = std::chrono::seconds(2);
    static constexpr Duration linger_time = std::chrono::milliseconds(200);
    // There is no notification when the descendants of a terminated process exit, so poll for that.
    static constexpr Duration recheck_delay = std::chrono::milliseconds(50);

private:
    struct Run {
        Child child;
        Done done;
        Reader reader;
        TimePoint deadline;
        bool timed_out = false;
        bool killed = false;
        // Set when the leader has exited but its terminated descendants have not.
        std::optional<ExitResult> end = {};
        TimePoint recheck_at = never;  // when to look for those descendants again
    };
    void finish(std::map<std::uint64_t, Run>::iterator run);
    void watch(std::uint64_t id, const Run& run) const;
    void unwatch(const Run& run) const;

    int epoll_ = -1;
    std::map<std::uint64_t, Run> running_;
    std::uint64_t last_id_ = 0;
    OrphanPipes orphan_pipes_;
};

}  // namespace muster::process
