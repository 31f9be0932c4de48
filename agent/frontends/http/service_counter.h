// ServiceCounter counts the instances of each service for the metrics. It keeps reporting a service
// whose last instance has vanished, because an alert cannot fire on a missing series. Pure.
#pragma once

#include <chrono>
#include <map>

#include "agent/frontends/api/protocol/services.h"
#include "swim/base/time.h"

namespace muster::http {

struct InstanceCount {
    std::size_t healthy = 0;
    std::size_t unhealthy = 0;
};
using ServiceCounts = std::map<Bytes, InstanceCount>;  // by service

class ServiceCounter {
public:
    static constexpr Duration retention = std::chrono::hours(24);
    static constexpr std::size_t max_vanished = 1024;  // the oldest are forgotten first

    // Returns the counts of `reply`, and zeros for the other services that earlier calls have seen.
    ServiceCounts count(TimePoint now, const api::ServicesReply& reply);

private:
    std::map<Bytes, TimePoint> last_seen_;
};

}  // namespace muster::http
