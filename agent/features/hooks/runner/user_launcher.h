// UserLauncher starts an agent's hooks with `user`. It sends each run to the runner, or, in an
// agent that is root and has no runner, starts the process itself. It never blocks.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <utility>

#include "agent/features/hooks/runner/user_setup.h"
#include "agent/features/hooks/user/messages.h"
#include "agent/platform/process/process_pool.h"
#include "swim/base/notice.h"

namespace muster::hooks {

class UserLauncher {
public:
    using Done = process::ProcessPool::Done;

    UserLauncher(process::ProcessPool& processes, LogFn log)
        : processes_(processes), log_(std::move(log)) {}

    // Call once, before any other method.
    Result<void> open();
    // Call on_readable() when this descriptor is readable.
    int descriptor() const { return epoll_.get(); }

    // Uses `setup` for all later runs. An earlier runner stays connected until its runs have ended.
    void adopt(UserSetup setup);
    // Returns true if the hooks need a runner and have none. A new setup may then help.
    bool lacks_runner() const { return needs_runner_ && current_ == nullptr; }
    // Returns why the hook cannot run now, or an empty string if it can or has no `user`.
    std::string blocked_reason(const Spec& spec) const;

    // Unless this returns an error, `done` is called once, and not during this call. It sets the
    // request's id and hook, and drops the variables that the event does not supply.
    Result<void> start(const Spec& spec, const std::string& api, RunRequest request, TimePoint now,
                       Done done);
    void on_readable();
    // Gives up on a runner that has missed a run's timeout by far.
    void tick(TimePoint now);
    TimePoint next_deadline() const;
    // Returns the number of runs at the runners.
    std::size_t count() const;

private:
    struct Run {
        Done done;
        TimePoint deadline;
    };
    struct Connection {
        Channel channel;
        std::map<std::uint64_t, Run> runs = {};
    };
    void watch(const Connection& connection, int operation) const;
    void remove_ended(const std::string& why);

    process::ProcessPool& processes_;
    const LogFn log_;
    os::Descriptor epoll_;
    std::map<std::string, std::string> refusals_;
    std::map<std::string, process::User> users_;
    bool needs_runner_ = false;
    std::list<Connection> connections_;
    Connection* current_ = nullptr;  // the one that takes new runs
    std::uint64_t last_id_ = 0;
};

}  // namespace muster::hooks
