// Renders the Prometheus metrics of an agent and its cluster. Performs no I/O.
//
// Label cardinality is bounded. Label values are statuses, reasons, kinds and the names of
// hooks, rings and services, never member names.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/frontends/api/protocol/hooks.h"
#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/status.h"
#include "agent/frontends/dns/counters.h"
#include "agent/frontends/http/service_counter.h"

namespace muster::http {

struct MetricsInput {
    api::StatsReply stats;
    api::LeaderReply leader;
    std::vector<api::HookInfo> hooks;
    ServiceCounts services = {};
    std::vector<api::InstanceInfo> local_instances = {};
    std::optional<dns::Counters> dns_counters = {};  // nullopt if DNS is off
};

std::string metrics(const MetricsInput& input);

}  // namespace muster::http
