// The metrics of member data.
#include "agent/frontends/http/metrics.h"

namespace muster::http {
namespace {

constexpr std::array data_scalar_metrics{
    ScalarMetric{"muster_data_local_bytes", Type::Gauge,
                 "Size of this member's keys and instance descriptions.", "data", "local_bytes"},
    ScalarMetric{"muster_data_cluster_bytes", Type::Gauge,
                 "Size of this agent's copies of member data.", "data", "cluster_bytes"},
    ScalarMetric{"muster_data_stale_members", Type::Gauge,
                 "Live members whose latest data this agent lacks.", "data", "stale"},
    ScalarMetric{"muster_data_fetches_total", Type::Counter, "Requests for other members' data.",
                 "data", "fetches"},
    ScalarMetric{"muster_data_fetch_failures_total", Type::Counter,
                 "Failed requests for other members' data.", "data", "fetches_failed"},
};

}  // namespace

void add_data_metrics(const MetricsInput& input, MetricsText& out) {
    add_table(data_scalar_metrics, input, out);
}

}  // namespace muster::http
