// The route of member data.
#include "agent/frontends/http/routes.h"

namespace muster::http {
namespace {

void serve_data(Routes& routes, const DataQuery& query, const Done& done) {
    const auto respond = [&routes, query, done](const Routes::Cached& cached) {
        if (!cached)
            return done(failure_response(commands::data, cached.error()));
        if (query.after_index != (*cached)->as<api::DataReply>().index)
            return done((*cached)->response<api::DataReply>());
        routes.add_long_poll(*query.after_index, query.wait, [&routes, query, done] {
            routes.serve_cached(routes.connections().rings, commands::data, query.request(), done);
        });
    };
    routes.get(respond, routes.connections().rings, commands::data, query.request());
}

}  // namespace

void add_data_routes(Routes& routes) {
    routes.add("/v1/data", parse_data_query, serve_data);
}

}  // namespace muster::http
