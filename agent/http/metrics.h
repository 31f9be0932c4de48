// Renders the Prometheus metrics of an agent and its cluster. Performs no I/O.
//
// Label cardinality is bounded. Label values are statuses, reasons, kinds and the names of
// configured hooks and rings, never member names.
#pragma once

#include <string>
#include <vector>

#include "agent/api/protocol/hooks.h"
#include "agent/api/protocol/leader.h"
#include "agent/api/protocol/status.h"

namespace muster::http {

struct MetricsInput {
    api::StatsReply stats;
    api::LeaderReply leader;
    std::vector<api::HookInfo> hooks;
};

std::string metrics(const MetricsInput& input);

}  // namespace muster::http
