// The routes about members.
#include "agent/frontends/http/routes.h"

namespace muster::http {
namespace {

Response members_response(const CachedReply& all, const MembersQuery& query) {
    if (query.has_filters())
        return make_response(to_json(filter_members(all.as<api::MembersReply>(), query)));
    return all.response<api::MembersReply>();
}

void serve_members(Routes& routes, const MembersQuery& query, const Done& done) {
    if (query.at) {
        const auto respond = [query, done](Result<api::MembersReply> all) {
            if (!all)
                return done(failure_response(commands::members_at, all.error()));
            const CachedReply reply(std::in_place, std::move(*all));
            done(members_response(reply, query));
        };
        return routes.connections().past.call(commands::members_at, *query.at, respond);
    }
    routes.serve_view(commands::members, query, done, members_response);
}

}  // namespace

void add_member_routes(Routes& routes) {
    routes.add(
        "/v1/members", [&](auto& given) { return parse_members_query(given, routes.wall_now()); },
        serve_members);
    routes.add_current("/v1/coordinates", commands::coordinates);
}

}  // namespace muster::http
