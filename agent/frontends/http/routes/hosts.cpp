// The route about the host list.
#include "agent/frontends/api/protocol/hosts.h"
#include "agent/frontends/http/routes.h"

namespace muster::http {
namespace {

constexpr Duration hosts_ttl = std::chrono::seconds(1);

// Whether a host has answered recently changes with time alone.
Response hosts_response(api::HostsReply reply) {
    std::string json = to_json(reply);
    for (api::HostInfo& host : reply.hosts)
        host.answered = false;
    return indexed_response(std::move(json), to_json(reply));
}

// It shows what the agent already knows, so that unauthenticated clients cause no traffic.
void serve_hosts(Routes& routes, api::NoBody, const Done& done) {
    const auto respond = [done](const Routes::Cached& cached) {
        done(cached ? (*cached)->response(hosts_response)
                    : failure_response(commands::hosts, cached.error()));
    };
    routes.get(respond, routes.connections().current, commands::hosts, {}, hosts_ttl);
}

}  // namespace

void add_host_routes(Routes& routes) {
    routes.add_followed<api::NoBody>("/v1/hosts", {}, serve_hosts, hosts_ttl);
}

}  // namespace muster::http
