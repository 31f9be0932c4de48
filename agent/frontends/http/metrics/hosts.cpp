// The metrics of the host list.
#include "agent/frontends/http/metrics.h"

namespace muster::http {
namespace {

constexpr std::array host_scalar_metrics{
    ScalarMetric{"muster_hosts_listed", Type::Gauge, "Hosts that are invited and not evicted.",
                 "hosts", "listed_count"},
    ScalarMetric{"muster_hosts_absent", Type::Gauge,
                 "Invited hosts that have failed, left or never joined.", "hosts", "absent_count"},
    ScalarMetric{"muster_hosts_unlisted", Type::Gauge, "Live members that were never invited.",
                 "hosts", "unlisted_count"},
    ScalarMetric{"muster_hosts_without_key", Type::Gauge,
                 "Invited hosts that have missed a key change.", "hosts", "without_key_count"},
    ScalarMetric{"muster_hosts_key_changes_total", Type::Counter, "Evictions and key rotations.",
                 "hosts", "key_changes"},
};

}  // namespace

void add_host_metrics(const MetricsInput& input, MetricsText& out) {
    add_table(host_scalar_metrics, input, out);
    const auto absent = input.stats.sections.find("absent_hosts");
    if (absent == input.stats.sections.end())
        return;
    out.family("muster_host_absent", Type::Gauge,
               "1 for each host that muster_hosts_absent counts.");
    for (const auto& [name, status] : absent->second)
        out.sample(1, {{"member", name}});
}

}  // namespace muster::http
