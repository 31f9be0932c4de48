#include "agent/frontends/consul/write_request.h"

#include <utility>

#include "agent/frontends/registry/definition.h"
#include "agent/platform/format/input.h"
#include "swim/base/token.h"

namespace muster::consul {
namespace {

constexpr std::string_view register_path = "/v1/agent/service/register";
constexpr std::string_view deregister_prefix = "/v1/agent/service/deregister/";
constexpr std::string_view maintenance_prefix = "/v1/agent/service/maintenance/";
constexpr std::string_view check_prefix = "/v1/agent/check/";

// The order of precedence is Consul's.
std::string_view token_of(const Request& request) {
    constexpr std::size_t scheme_size = sizeof "Bearer";  // with the space
    if (const std::string_view token = request.parameter("token").value_or(""); !token.empty())
        return token;
    if (!request.consul_token.empty() ||
        !format::keyword(request.authorization).starts_with("bearer ")) {
        return request.consul_token;
    }
    return format::trim(format::trim(request.authorization).substr(scheme_size));
}

Write parse_maintenance(const Request& request) {
    const std::optional<bool> enable = format::parse_bool(request.parameter("enable").value_or(""));
    if (!enable)
        return error_response(http::bad_request, "the parameter enable must be true or false");
    return api::MaintenanceRequest{request.path.substr(maintenance_prefix.size()), *enable};
}

Write parse_check_write(const Request& request) {
    const std::string rest = request.path.substr(check_prefix.size());
    const std::string action = rest.substr(0, rest.find('/'));
    const std::string id = action == rest ? "" : rest.substr(action.size() + 1);
    if (action == "pass" || action == "warn" || action == "fail") {
        return api::CheckUpdateRequest{id, action != "fail",
                                       Bytes(request.parameter("note").value_or(""))};
    }
    if (action == "deregister")
        return api::CheckDeregisterRequest{id};
    if (rest == "register") {
        Result<api::CheckRegisterRequest> check = registry::parse_check_registration(request.body);
        if (!check)
            return error_response(http::bad_request, "invalid check: " + check.error().text);
        return *std::move(check);
    }
    if (action != "update")
        return unsupported("the path " + request.path);
    Result<api::CheckUpdateRequest> update = registry::parse_check_update(request.body);
    if (!update)
        return error_response(http::bad_request, "invalid check update: " + update.error().text);
    update->id = id;
    return *std::move(update);
}

}  // namespace

bool is_write_path(std::string_view path) {
    return path == register_path || path.starts_with(deregister_prefix) ||
           path.starts_with(maintenance_prefix) || path.starts_with(check_prefix);
}

http::Response write_failed(const Error& error) {
    const bool is_transient = error.code == ErrorCode::AgentSilent ||
                              error.code == ErrorCode::NoAgent ||
                              error.code == ErrorCode::NotJoined;
    return error_response(is_transient ? http::unavailable : http::bad_request, error.text);
}

Result<void> authorize_write(const Request& request, const registry::Config& config) {
    if (!config.enabled())
        return Error{"writes are off on this agent (set consul_token)"};
    if (!request.origin.empty())
        return Error{"a web page may not write (the request has an Origin header)"};
    if (!config.without_token && !is_token(token_of(request), config.token)) {
        return Error{
            "the token is missing or wrong (send this agent's consul_token in X-Consul-Token)"};
    }
    return {};
}

Write parse_write(const Request& request, const registry::Config& config) {
    if (request.method != "PUT") {
        http::Response refusal =
            error_response(http::method_not_allowed, "this route needs the method PUT");
        refusal.headers.emplace_back("Allow", "PUT");
        return refusal;
    }
    if (const auto result = authorize_write(request, config); !result)
        return error_response(http::forbidden, "Permission denied: " + result.error().text);
    if (request.path.starts_with(deregister_prefix))
        return api::DeregisterRequest{request.path.substr(deregister_prefix.size())};
    if (request.path.starts_with(maintenance_prefix))
        return parse_maintenance(request);
    if (request.path.starts_with(check_prefix))
        return parse_check_write(request);
    Result<api::Registration> registration = registry::parse_registration(request.body);
    if (!registration) {
        return error_response(http::bad_request,
                              "invalid service definition: " + registration.error().text);
    }
    // As in Consul, the parameter needs no value.
    const std::string_view replace = request.parameter("replace-existing-checks").value_or("false");
    const std::optional<bool> replaces = replace.empty() ? true : format::parse_bool(replace);
    if (!replaces)
        return error_response(http::bad_request, "replace-existing-checks must be true or false");
    registration->keep_checks = !*replaces;
    return *std::move(registration);
}

}  // namespace muster::consul
