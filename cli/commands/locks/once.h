// `muster once`: runs a job on at most one member in each period.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "cli/context.h"
#include "swim/base/time.h"

namespace muster::cli {

// Returns the start of the period that a job started at `wall_time` belongs to. Both count from
// 1970, and periods start at the multiples of `every`.
//
// Schedulers fire exactly at such multiples. A start in the last few seconds of a period therefore
// counts for the next one, so that hosts agree even if one is triggered slightly early.
std::chrono::seconds period_start(Duration wall_time, std::chrono::seconds every);

struct OnceOptions {
    std::string name;
    std::vector<std::string> command;
    Duration every{};  // whole seconds
    Duration wait{};   // how long to try to reach the leader
};

// Claims the current period. If that succeeds, the command replaces this process.
ExitStatus run_once(const Context& context, const OnceOptions& options);

}  // namespace muster::cli
