#include "agent/frontends/consul/query.h"

#include <algorithm>

#include "agent/platform/format/duration.h"
#include "agent/platform/format/input.h"

namespace muster::consul {

namespace {

// A path that ends with a slash is followed by a name.
constexpr std::pair<std::string_view, Route> read_routes[] = {
    {"/v1/health/service/", Route::HealthService},
    {"/v1/health/checks/", Route::HealthChecks},
    {"/v1/health/node/", Route::HealthNode},
    {"/v1/health/state/", Route::HealthState},
    {"/v1/catalog/services", Route::CatalogServices},
    {"/v1/catalog/service/", Route::CatalogService},
    {"/v1/catalog/nodes", Route::CatalogNodes},
    {"/v1/catalog/node/", Route::CatalogNode},
    {"/v1/catalog/datacenters", Route::Datacenters},
    {"/v1/kv/", Route::KeyValue},
    {"/v1/agent/self", Route::AgentSelf},
    {"/v1/agent/services", Route::AgentServices},
    {"/v1/agent/checks", Route::AgentChecks},
    {"/v1/agent/members", Route::AgentMembers},
    {"/v1/agent/health/service/name/", Route::AgentHealthByName},
    {"/v1/agent/health/service/id/", Route::AgentHealthById},
    {"/v1/status/leader", Route::Leader},
    {"/v1/status/peers", Route::Peers},
};

// By the path's prefix.
constexpr std::pair<std::string_view, std::string_view> unsupported_paths[] = {
    {"/v1/session", "sessions (use `muster lock`, or a store such as etcd)"},
    {"/v1/txn", "transactions (use a store such as etcd, or `muster lock` if they guard a lock)"},
    {"/v1/acl", "ACLs"},
    {"/v1/connect", "Connect"},
    {"/v1/agent/connect", "Connect"},
    {"/v1/catalog/connect", "Connect"},
    {"/v1/health/connect", "Connect"},
    {"/v1/health/ingress", "Connect"},
    {"/v1/discovery-chain", "Connect"},
    {"/v1/config", "configuration entries"},
    {"/v1/query", "prepared queries"},
    {"/v1/catalog/register", "catalog registration (use /v1/agent/service/register)"},
    {"/v1/catalog/deregister", "catalog registration (use /v1/agent/service/deregister)"},
    {"/v1/agent/maintenance", "node maintenance through this API (use `muster drain`)"},
    {"/v1/event", "events through this API (use `muster event`)"},
    {"/v1/namespace", "namespaces"},
    {"/v1/partition", "admin partitions"},
    {"/v1/peering", "cluster peering"},
    {"/v1/operator", "the operator API"},
    {"/v1/snapshot", "snapshots"},
};

// Returns the feature that a parameter needs, or an empty string. Ignoring one of these would
// select the wrong instances.
std::string unsupported_parameter(std::string_view name, std::string_view value,
                                  std::string_view datacenter) {
    if (value.empty())
        return {};
    if (name == "filter")
        return "filter expressions (use tag, node-meta or passing)";
    if (name == "dc" && format::keyword(value) != datacenter)
        return "other datacenters (its option `datacenter` is \"" + std::string(datacenter) + "\")";
    if (name == "wan" && format::parse_bool(value).value_or(true))
        return "other datacenters";
    if (name == "ns" && value != "default")
        return "namespaces";
    if (name == "partition" && value != "default")
        return "admin partitions";
    return name == "peer" ? "cluster peering" : "";
}

bool is_read_method(std::string_view method) {
    return method == "GET" || method == "HEAD";
}

std::optional<Selection> find_read_route(std::string_view path) {
    for (const auto& [prefix, route] : read_routes)
        if (prefix.ends_with('/') ? path.starts_with(prefix) : path == prefix)
            return Selection{.route = route, .name = std::string(path.substr(prefix.size()))};
    return std::nullopt;
}

Result<void> read_blocking_parameters(const Request& request, Query& query) {
    if (const std::string text(request.parameter("index").value_or("")); !text.empty()) {
        const std::optional<std::uint64_t> index = format::parse_uint(text);
        if (!index)
            return Error{"invalid index '" + text + "': pass the value of X-Consul-Index"};
        query.index = *index;
    }
    if (const std::string_view text = request.parameter("wait").value_or(""); !text.empty()) {
        const Result<Duration> wait = format::parse_duration(text);
        if (!wait)
            return Error{"invalid wait time: " + wait.error().text};
        if (*wait > Duration::zero())
            query.wait = std::min(*wait, max_wait);
    }
    return {};
}

Result<void> read_filters(const Request& request, Selection& selection) {
    for (const auto& [name, value] : request.parameters) {
        if (name == "tag" && !value.empty()) {
            selection.tags.push_back(format::keyword(value));
        } else if (name == "node-meta" && !value.empty()) {
            const std::size_t colon = value.find(':');
            selection.node_meta.emplace_back(
                value.substr(0, colon), colon == std::string::npos ? "" : value.substr(colon + 1));
        } else if (name == "passing") {
            const std::optional<bool> passing = value.empty() ? true : format::parse_bool(value);
            if (!passing)
                return Error{"invalid value '" + value + "' for passing: use true or false"};
            selection.passing = *passing;
        }
    }
    if (selection.tags.size() + selection.node_meta.size() > max_filters) {
        return Error{"too many tag and node-meta filters: the limit is " +
                     std::to_string(max_filters)};
    }
    return {};
}

}  // namespace

std::optional<http::Response> refuse_unsupported(const Request& request,
                                                 std::string_view datacenter, bool serves_kv) {
    if (!serves_kv && request.path.starts_with("/v1/kv/") && !is_read_method(request.method))
        return unsupported("key/value writes unless consul_kv is set (see `muster kv`)");
    for (const auto& [prefix, feature] : unsupported_paths)
        if (request.path.starts_with(prefix))
            return unsupported(feature);
    for (const auto& [name, value] : request.parameters)
        if (const auto feature = unsupported_parameter(name, value, datacenter); !feature.empty())
            return unsupported(feature);
    return std::nullopt;
}

std::variant<Query, http::Response> parse_query(const Request& request) {
    std::optional<Selection> selection = find_read_route(request.path);
    if (!selection)
        return unsupported("the path " + request.path);
    if (!is_read_method(request.method)) {
        http::Response response =
            error_response(http::method_not_allowed, "use GET for " + request.path);
        response.headers.emplace_back("Allow", "GET, HEAD");
        return response;
    }
    if (request.path.ends_with('/') && selection->name.empty() &&
        selection->route != Route::KeyValue) {
        return error_response(http::bad_request, "add a name after " + request.path);
    }
    Query query{.selection = *std::move(selection),
                .near = std::string(request.parameter("near").value_or("")),
                .as_text = request.parameter("format") == "text" ||
                           request.accept.starts_with("text/plain")};
    Result<void> result = read_blocking_parameters(request, query);
    if (result)
        result = read_filters(request, query.selection);
    if (!result)
        return error_response(http::bad_request, result.error().text);
    return query;
}

}  // namespace muster::consul
