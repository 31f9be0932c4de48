// The route about the host list.
#include "agent/frontends/api/protocol/hosts.h"
#include "agent/frontends/http/routes.h"

namespace muster::http {
namespace {

constexpr Duration hosts_ttl = std::chrono::seconds(1);

// It shows what the agent already knows, so that unauthenticated clients cause no traffic.
void serve_hosts(Routes& routes, api::NoBody, const Done& done) {
    const auto respond = [done](const Routes::Cached& cached) {
        done(cached ? (*cached)->response<api::HostsReply>()
                    : failure_response(commands::hosts, cached.error()));
    };
    routes.get(respond, routes.connections().current, commands::hosts, {}, hosts_ttl);
}

}  // namespace

void add_host_routes(Routes& routes) {
    routes.add<api::NoBody>("/v1/hosts", {}, serve_hosts);
}

}  // namespace muster::http
