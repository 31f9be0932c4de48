// Renders the Prometheus metrics of an agent and its cluster. Performs no I/O.
//
// Label cardinality is bounded. Label values are statuses, reasons, kinds and the names of
// hooks, rings and services. The only member names are those of absent hosts, at most 256.
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "agent/frontends/api/protocol/hooks.h"
#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/status.h"
#include "agent/frontends/dns/counters.h"
#include "agent/frontends/http/metrics_text.h"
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

// ---- for the features' metrics, which are in metrics/ ----

using Type = MetricsText::Type;

// A metric family with a single sample, taken from one statistic.
struct ScalarMetric {
    std::string_view metric;
    Type type;
    std::string_view help;
    std::string_view section;
    std::string_view key;
};

// A metric family whose samples are several statistics, distinguished by one label.
struct LabelledMetric {
    std::string_view metric;
    Type type;
    std::string_view help;
    std::string_view label;
    struct Part {
        std::string_view value;
        std::string_view section;
        std::string_view key;
    };
    std::array<Part, 7> parts;
};

void add_table(std::span<const ScalarMetric> table, const MetricsInput& input, MetricsText& out);
void add_table(std::span<const LabelledMetric> table, const MetricsInput& input, MetricsText& out);

void add_data_metrics(const MetricsInput& input, MetricsText& out);
void add_kv_metrics(const MetricsInput& input, MetricsText& out);
void add_host_metrics(const MetricsInput& input, MetricsText& out);
void add_hook_metrics(const MetricsInput& input, MetricsText& out);
void add_lock_metrics(const MetricsInput& input, MetricsText& out);
void add_service_metrics(const MetricsInput& input, MetricsText& out);

}  // namespace muster::http
