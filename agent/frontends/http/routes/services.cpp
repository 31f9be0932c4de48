// The routes about services.
#include "agent/frontends/http/services.h"
#include "agent/frontends/http/routes.h"

namespace muster::http {
namespace {

Response services_response(const CachedReply& all, const ServicesQuery& query) {
    if (!query.has_filters())
        return all.response<api::ServicesReply>();
    const Result<api::ServicesReply> reply = filter_services(all.as<api::ServicesReply>(), query);
    return reply ? make_response(to_json(*reply)) : error_response(unavailable, reply.error().text);
}

void serve_services(Routes& routes, const ServicesQuery& query, const Done& done) {
    routes.serve_view(commands::services, query, done, services_response);
}

void serve_discovery(Routes& routes, const ServicesQuery& query, const Done& done) {
    routes.with_current(commands::services, done, [query, done](const CachedReply& all) {
        const Result<api::ServicesReply> reply =
            filter_services(all.as<api::ServicesReply>(), query);
        done(reply ? make_response(target_groups(*reply))
                   : error_response(unavailable, reply.error().text));
    });
}

// Not cached, because consecutive picks must differ.
void serve_pick(Routes& routes, const api::PickRequest& request, const Done& done) {
    routes.connections().current.call(
        commands::pick, request, [done](const Result<api::PickReply>& reply) {
            done(reply ? make_response(to_json(*reply))
                       : failure_response(commands::pick, reply.error()));
        });
}

}  // namespace

void add_service_routes(Routes& routes) {
    routes.add("/v1/services", parse_services_query, serve_services);
    routes.add("/v1/sd", parse_discovery_query, serve_discovery);
    routes.add("/v1/pick", parse_pick_query, serve_pick);
}

}  // namespace muster::http
