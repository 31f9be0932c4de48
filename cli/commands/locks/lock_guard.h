// `muster lock`: waits for a lock, and runs a command while it is held.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/platform/process/supervisor.h"
#include "cli/context.h"
#include "swim/base/time.h"

namespace muster::cli {

struct LockOptions {
    std::string name;
    std::vector<std::string> command;
    std::uint64_t limit = 1;
    std::optional<Duration> ttl;    // nullopt selects the cluster's default
    std::optional<Duration> grace;  // nullopt selects a share of the TTL
    std::optional<Duration> wait;   // nullopt means no limit
    bool no_wait = false;
    bool keep = false;
    std::uint64_t lost_status = 4;
    process::ChildPolicy children;
};

// Fails if the command cannot run with this TTL and its grace period.
Result<void> validate_lock_terms(const LockOptions& options, Duration ttl);

// With `keep`, the command replaces this process once the hold is kept.
// REQUIRES: the name, the limit and the TTL are valid, and the command is not empty.
ExitStatus run_under_lock(const Context& context, const LockOptions& options);

}  // namespace muster::cli
