// NoticeLog writes notices to the log with a rate limit for each kind, so that a peer or a client
// cannot flood the log.
#pragma once

#include "agent/platform/log/log.h"
#include "agent/platform/log/rate_limiter.h"
#include "agent/platform/os/clock.h"
#include "swim/base/notice.h"

namespace muster {

class NoticeLog {
public:
    NoticeLog(Log& log, os::Clock& clock) : log_(log), clock_(clock) {}

    void write(const Notice& notice, const LogFields& fields = {});
    // Returns write() as a function, for the store, the journal and the hooks.
    LogFn writer();

private:
    Log& log_;
    os::Clock& clock_;
    RateLimiter limiter_;
};

}  // namespace muster
