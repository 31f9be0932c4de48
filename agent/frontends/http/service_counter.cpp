#include "agent/frontends/http/service_counter.h"

#include <utility>

namespace muster::http {

ServiceCounts ServiceCounter::count(TimePoint now, const api::ServicesReply& reply) {
    ServiceCounts counts;
    for (const api::InstanceInfo& instance : reply.instances) {
        InstanceCount& of_service = counts[instance.service];
        // A worker that needs no port must not raise the alert for a service that is down.
        const bool is_working = instance.healthy || instance.reason == services::Health::NoPort;
        ++(is_working ? of_service.healthy : of_service.unhealthy);
    }
    std::multimap<TimePoint, Bytes> vanished;
    for (const auto& [service, seen] : std::exchange(last_seen_, {}))
        if (!counts.contains(service) && now - seen < retention)
            vanished.emplace(seen, service);
    while (vanished.size() > max_vanished)
        vanished.erase(vanished.begin());

    for (const auto& each : counts)
        last_seen_.emplace(each.first, now);
    for (const auto& [seen, service] : vanished) {
        last_seen_.emplace(service, seen);
        counts.try_emplace(service);
    }
    return counts;
}

}  // namespace muster::http
