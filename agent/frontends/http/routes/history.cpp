// The routes about the history. The server handles /v1/watch itself.
#include "agent/frontends/api/protocol/history_range.h"
#include "agent/frontends/api/protocol/trace.h"
#include "agent/frontends/http/routes.h"

namespace muster::http {
namespace {

std::string to_json(const api::HistoryReply& page) {
    return api::json_object([&](format::JsonEncoder& json) {
        json.uint_field("oldest", page.oldest);
        json.uint_field("newest", page.newest);
        // As in `watch`, a position beyond the end is clamped to the end.
        json.uint_field("next", std::min(page.next, page.newest + 1));
        json.boolean_field("more", page.more);
        api::json_field(json, "changes", page.changes);
    });
}

void serve_history(Routes& routes, const HistoryQuery& query, const Done& done) {
    const auto respond = [until_ns = query.until_ns, done](Result<api::HistoryReply> page) {
        if (!page)
            return done(failure_response(commands::history, page.error()));
        if (until_ns)
            api::clip_page(*page, *until_ns);
        done(make_response(to_json(*page)));
    };
    routes.connections().past.call(commands::history, query, respond);
}

}  // namespace

void add_history_routes(Routes& routes) {
    using api::ExplainRequest;
    routes.add(
        "/v1/history", [&](auto& given) { return parse_history_query(given, routes.wall_now()); },
        serve_history);
    routes.add<ExplainRequest>("/v1/explain",
                               {param("member", &ExplainRequest::member, /*required=*/true)},
                               [](Routes& self, auto& request, auto& done) {
                                   self.serve_past(commands::explain, request, done);
                               });
    routes.add_current("/v1/trace", commands::traces);
}

}  // namespace muster::http
