// What the local API needs to report on the agent itself: its clock, counters, problems and log.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "agent/features/events/subscriber.h"
#include "agent/frontends/api/protocol/audience.h"
#include "agent/frontends/api/protocol/status.h"
#include "swim/base/time.h"

namespace muster::api {

// Sections of name/value pairs, for `muster info` and Serf's `stats`. Serf's sections are "agent",
// "runtime", "serf" and "tags" (docs/protocol/rpc.md section 4.13). `muster info` interprets
// "members" and "rejected" too, and prints every other section as it is.
using Stats = std::map<std::string, std::map<std::string, std::string>>;

class StatusBackend {
public:
    virtual ~StatusBackend() = default;

    // Returns the time on the node's clock.
    virtual TimePoint now() const = 0;
    // Converts a time on the node's clock to nanoseconds since 1970.
    virtual std::int64_t wall_time(TimePoint at) const = 0;

    virtual Stats stats() const = 0;
    virtual VersionReply version() const { return {}; }
    // Returns the warnings of `muster info`, one sentence each.
    virtual std::vector<std::string> warnings() const = 0;
    // Returns the findings of `muster doctor`.
    virtual std::vector<Finding> findings(Audience audience) const = 0;
    virtual std::vector<std::string> notes(Audience) const { return {}; }
    virtual std::vector<AbsentHost> absent_hosts() const { return {}; }
    virtual bool is_searching() const { return false; }  // see DoctorReply::searching
    // Passes the log records that are still buffered to the subscriber, oldest first.
    virtual void replay_log(events::Subscriber& subscriber) const = 0;
};

}  // namespace muster::api
