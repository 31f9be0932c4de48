// Runs a command for as long as a lease is renewed. `muster run` and `muster lock` share it.
// agent/frontends/api/client/lease.h computes the deadlines, and
// agent/platform/process/supervisor.h enforces them.
//
// Thread safety: use only in a single-threaded process.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/frontends/api/client/lease.h"
#include "agent/platform/os/clock.h"
#include "agent/platform/process/supervisor.h"
#include "cli/commands/wrapper.h"
#include "cli/context.h"

namespace muster::cli {

// Returns the file name of the command's program. REQUIRES: `command` is not empty.
std::string program_name(const std::vector<std::string>& command);

// Returns nullopt if the command's program is executable. Otherwise returns the exit code that
// starting it would give, with a message that begins with `prefix`.
std::optional<RunExit> check_program(const std::vector<std::string>& command,
                                     const std::string& prefix);

// The lease that a command runs under.
class Lease {
public:
    virtual ~Lease() = default;

    virtual const api::LeaseCountdown& countdown() const = 0;
    // Returns when to call renew() next, or `never` if the lease cannot be renewed again.
    virtual TimePoint next_renewal(TimePoint now) const = 0;
    // Tries once to renew the lease, and updates the countdown. Blocks for at most `timeout`.
    virtual void renew(Duration timeout) = 0;
    // Returns a clause that explains why the lease ended, such as "this host lost leadership".
    virtual std::string loss_text() = 0;
};

class LeasedCommand {
public:
    struct Options {
        std::string name;            // the command's name in messages
        std::string_view caller;     // such as "muster run"
        std::string_view successor;  // who gets the lease next, such as "the next leader"
        int lost_status = 0;
    };

    // REQUIRES: `context` outlives this object.
    LeasedCommand(const Context& context, Options options)
        : context_(context), options_(std::move(options)) {}

    // Starts the command, passes signals on, and renews the lease until all of the
    // command's processes have exited. Call at most once.
    Result<RunExit> run(const process::SupervisedCommand& command, Lease& lease);
    // Returns true if a process could not be killed. The caller must not release the lease then.
    bool has_survivors() const { return !process_.survivors().empty(); }

private:
    void check_permissions(TimePoint now);
    RunExit survived() const;

    const Context& context_;
    WrapperSignals signals_;
    Options options_;
    os::Clock clock_;
    process::SupervisedProcess process_;
    TimePoint next_permission_check_ = never;
};

}  // namespace muster::cli
