// ProcessChecks runs command and HTTPS checks. Their processes are started and stopped as those of
// hooks are.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <set>
#include <vector>

#include "agent/features/services/check.h"
#include "agent/platform/process/process_pool.h"

namespace muster::services {

class ProcessChecks {
public:
    // Hundreds of processes that start together would all time out, and starve the agent. So only
    // max_busy run at once. One that is older than busy_time is probably waiting, and is not
    // counted.
    static constexpr std::size_t max_busy = 8;
    static constexpr Duration busy_time = std::chrono::milliseconds(500);

    // Call once, before any other method.
    Result<void> open() { return pool_.open(); }
    // Call poll() when this is readable.
    int descriptor() const { return pool_.descriptor(); }

    // Returns the time from which another check should be started.
    TimePoint free_at() const;
    // `done` is called once, possibly during this call, and may call start(). An HTTPS check has
    // its result before curl exits. REQUIRES: `targets` is not empty.
    void start(TimePoint now, const InstanceName& name, const CheckSpec& spec,
               const std::vector<Endpoint>& targets, const CheckDone& done);
    void poll(TimePoint now) { pool_.on_readable(now); }
    void tick(TimePoint now) { pool_.tick(now); }
    TimePoint next_deadline() const { return pool_.next_deadline(); }

private:
    process::ProcessPool pool_;
    std::multiset<TimePoint> started_;  // of the running processes
};

}  // namespace muster::services
