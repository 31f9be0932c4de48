// The metrics of services and DNS.
#include "agent/frontends/http/metrics.h"

namespace muster::http {
namespace {

constexpr std::array service_scalar_metrics{
    ScalarMetric{"muster_service_announcements_total", Type::Counter,
                 "Times that this agent announced a change of its instances.", "services",
                 "announcements"},
};

void service_instances(const MetricsInput& input, MetricsText& out) {
    if (input.services.empty())
        return;
    out.family("muster_service_instances", Type::Gauge,
               "Instances of the service in the cluster by health, as this agent sees them.");
    for (const auto& [service, count] : input.services) {
        out.sample(static_cast<double>(count.healthy),
                   {{"service", service}, {"health", "healthy"}});
        out.sample(static_cast<double>(count.unhealthy),
                   {{"service", service}, {"health", "unhealthy"}});
    }
}

void service_checks(const MetricsInput& input, MetricsText& out) {
    if (input.local_instances.empty())
        return;
    out.family("muster_service_check_passing", Type::Gauge,
               "1 if the health check of this host's instance passes, otherwise 0.");
    for (const api::InstanceInfo& instance : input.local_instances) {
        out.sample(instance.check && instance.check->passing ? 1 : 0,
                   {{"service", instance.service}, {"id", instance.id}});
    }
}

void dns_responses(const MetricsInput& input, MetricsText& out) {
    if (!input.dns_counters)
        return;
    using dns::Rcode;
    const dns::Counters& counters = *input.dns_counters;
    out.family("muster_dns_responses_total", Type::Counter, "DNS responses, by response code.");
    for (const auto& [rcode, name] :
         {std::pair(Rcode::NoError, "NOERROR"), std::pair(Rcode::FormErr, "FORMERR"),
          std::pair(Rcode::ServFail, "SERVFAIL"), std::pair(Rcode::NxDomain, "NXDOMAIN"),
          std::pair(Rcode::NotImp, "NOTIMP"), std::pair(Rcode::Refused, "REFUSED"),
          std::pair(Rcode::BadVers, "BADVERS")}) {
        const auto found = counters.responses.find(rcode);
        out.sample(found != counters.responses.end() ? static_cast<double>(found->second) : 0,
                   {{"rcode", name}});
    }
    out.family("muster_dns_truncated_total", Type::Counter,
               "DNS responses that had no room for all answers.");
    out.sample(static_cast<double>(counters.truncated));
    out.family("muster_dns_dropped_total", Type::Counter,
               "DNS messages that got no response, because they were not queries or too many "
               "queries were waiting.");
    out.sample(static_cast<double>(counters.dropped));
}

}  // namespace

void add_service_metrics(const MetricsInput& input, MetricsText& out) {
    add_table(service_scalar_metrics, input, out);
    service_instances(input, out);
    service_checks(input, out);
    dns_responses(input, out);
}

}  // namespace muster::http
