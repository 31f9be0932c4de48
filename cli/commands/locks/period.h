// Finds the period of `muster once` that a time belongs to. All times count from 1970 in UTC.
//
// Thread safety: use only in a single-threaded process, because it sets $TZ for a moment.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::cli {

// Periods start when the zone's clocks show `offset` plus a multiple of `every`.
struct JobSchedule {
    Duration every = {};  // whole seconds, like `offset`
    Duration offset = {};
    std::string zone = {};  // empty selects UTC, with the exception in period_to_claim()
};

struct JobPeriod {
    std::chrono::seconds start;
    std::chrono::seconds end;
};

// Fails unless this host knows the zone. The C library would silently use UTC instead.
Result<void> check_time_zone(const std::string& zone);

// Returns the period of a job that starts at `wall_time`. Schedulers fire exactly at boundaries, so
// a start in the last few seconds of a period counts for the next one.
//
// When the clocks change, a period of more than an hour shrinks or grows. Shorter ones keep their
// length, because cron also runs frequent jobs during a repeated hour.
JobPeriod period_at(Duration wall_time, const JobSchedule& schedule);

// Returns the period that a job must claim. That is period_at(), unless the schedule has no zone
// and summer time moves the job across the start of a period (docs/internals/locks.md, "Summer
// time"). `last_claim` returns the job's stored period. It is called only in a period's last hour.
JobPeriod period_to_claim(Duration wall_time, const JobSchedule& schedule,
                          const std::function<std::optional<JobPeriod>()>& last_claim);

}  // namespace muster::cli
