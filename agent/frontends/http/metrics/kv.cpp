// The metrics of the shared settings.
#include "agent/frontends/http/metrics.h"

namespace muster::http {
namespace {

constexpr std::array kv_scalar_metrics{
    ScalarMetric{"muster_kv_keys", Type::Gauge, "Shared settings on this agent.", "kv", "keys"},
    ScalarMetric{"muster_kv_bytes", Type::Gauge, "Size of the shared settings' keys and values.",
                 "kv", "bytes"},
    ScalarMetric{"muster_kv_behind_seconds", Type::Gauge,
                 "Time for which this agent has lacked shared settings that a member has.", "kv",
                 "behind_s"},
    ScalarMetric{"muster_kv_lost", Type::Gauge,
                 "1 if the stored shared settings were lost and no member has replaced them.", "kv",
                 "lost"},
};

}  // namespace

void add_kv_metrics(const MetricsInput& input, MetricsText& out) {
    add_table(kv_scalar_metrics, input, out);
}

}  // namespace muster::http
