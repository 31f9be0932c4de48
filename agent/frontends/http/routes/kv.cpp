// The route of the shared settings. ReadHandler serves it only on a Unix socket.
#include "agent/frontends/api/protocol/kv.h"
#include "agent/frontends/http/routes.h"

namespace muster::http {
namespace {

// All clients share one list, so the load on the agent does not depend on their prefixes.
void serve_settings(Routes& routes, const api::KvListRequest& request, const Done& done) {
    const auto respond = [prefix = request.prefix, done](const Routes::Cached& cached) {
        if (!cached)
            return done(error_response(unavailable, cached.error().text));
        const std::vector<api::KvEntry>& all = (*cached)->as<api::KvListReply>().entries;
        std::vector<api::KvEntry> selected;
        for (auto entry = std::ranges::lower_bound(all, prefix, {}, &api::KvEntry::key);
             entry != all.end() && entry->key.starts_with(prefix); ++entry) {
            selected.push_back(*entry);
        }
        done(indexed_response(api::json_object(
            [&](format::JsonEncoder& json) { api::json_field(json, "entries", selected); })));
    };
    routes.get(respond, routes.connections().current, commands::kv_list);
}

}  // namespace

void add_kv_routes(Routes& routes) {
    using Request = api::KvListRequest;
    routes.add_followed<Request>(settings_path, {param("prefix", &Request::prefix)},
                                 serve_settings);
}

}  // namespace muster::http
