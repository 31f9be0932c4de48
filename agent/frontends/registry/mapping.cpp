#include "agent/frontends/registry/mapping.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agent/features/services/foreign_name.h"
#include "agent/features/services/host_address.h"
#include "agent/features/services/http_check.h"
#include "agent/frontends/registry/check_target.h"
#include "agent/frontends/registry/object_reader.h"
#include "agent/platform/format/input.h"
#include "swim/base/ascii.h"

namespace muster::registry {
namespace {

using services::CheckKind;
using services::CheckSpec;
using services::Spec;

constexpr std::size_t max_check_text_size = 1024;
constexpr Duration consul_timeout = std::chrono::seconds(10);
constexpr Duration consul_script_timeout = std::chrono::seconds(30);

// The result depends on nothing else, so the instance keeps its name across restarts.
services::InstanceName instance_name_of(const api::Registration& registration) {
    const Bytes& id = registration.effective_id();
    services::InstanceName name{.service = services::service_name_for(registration.name)};
    if (id != registration.name)
        name.id = cluster::is_service_name(id) ? id : services::hashed_name(id);
    return name;
}

Result<void> set_instance_address(BytesView text, Spec& spec) {
    if (text.starts_with('[') && text.ends_with(']'))
        text = text.substr(1, text.size() - 2);
    if (const std::optional<Endpoint> ip = cluster::parse_service_address(text)) {
        spec.address = *ip;
    } else if (is_dns_name(text)) {
        spec.description.host = text;
        spec.address = services::unresolved_address();
    } else if (!text.empty()) {
        return Error{"Address must be one host's IP address or name, without a port, got " +
                     excerpt(text) + " (omit it to use this agent's address)"};
    }
    return {};
}

Result<void> set_http_request(const api::RegisteredCheck& check, CheckSpec& out) {
    out.kind = CheckKind::Http;
    out.follows_redirects = !check.disable_redirects;
    out.headers.assign_range(check.headers);
    if (auto result = set_url(format::trim(check.http), out); !result)
        return result;
    if (!check.method.empty())
        out.method = check.method;
    out.method = ascii::uppercase(out.method);
    if (!services::is_http_method(out.method))
        return Error{"Method must be a word such as GET or HEAD, got " + excerpt(check.method)};
    if (out.tls) {
        out.tls_verify = !check.skip_verify;
        out.server_name = check.server_name;
    }
    if (!out.server_name.empty() && !is_dns_name(out.server_name))
        return Error{"TLSServerName must be a host name, got " + excerpt(out.server_name)};
    return services::validate_headers(out.headers);
}

Result<void> add_checks(const api::Registration& registration, Spec& spec) {
    if (registration.checks.size() > services::max_checks) {
        return Error{
            fmt::format("a service can have at most {} checks, got {} (registering it again keeps "
                        "its earlier checks, unless you add ?replace-existing-checks)",
                        services::max_checks, registration.checks.size())};
    }
    for (api::RegisteredCheck& check : identified_checks(registration)) {
        if (check.name.empty())
            check.name = "Service '" + registration.name + "' check";
        if (std::ranges::contains(spec.checks, check.id, &CheckSpec::id))
            return Error{"two checks have the CheckID " + excerpt(check.id)};
        Result<CheckSpec> mapped = to_check_spec(check);
        if (!mapped)
            return Error{fmt::format("check {}: {}", excerpt(check.id), mapped.error().text)};
        spec.checks.push_back(*std::move(mapped));
    }
    return {};
}

}  // namespace

std::vector<api::RegisteredCheck> identified_checks(const api::Registration& registration) {
    std::vector<api::RegisteredCheck> checks = registration.checks;
    for (std::size_t i = 0; i < checks.size(); ++i) {
        if (checks[i].id.empty()) {
            checks[i].id = "service:" + registration.effective_id() +
                           (checks.size() > 1 ? ":" + std::to_string(i + 1) : "");
        }
    }
    return checks;
}

std::vector<api::RegisteredCheck> merge_checks(std::vector<api::RegisteredCheck> before,
                                               const std::vector<api::RegisteredCheck>& added) {
    for (const api::RegisteredCheck& check : added) {
        const auto same = std::ranges::find_if(
            before, [&check](const auto& each) { return each.id == check.id; });
        if (same != before.end())
            *same = check;
        else
            before.push_back(check);
    }
    return before;
}

Result<void> set_schedule(const api::RegisteredCheck& check, CheckSpec& out) {
    if (check.interval <= Duration::zero())
        return Error{"it needs an Interval, such as \"10s\""};
    if (std::max(check.rise, check.fall) > services::max_streak) {
        return Error{
            fmt::format("SuccessBeforePassing and FailuresBeforeCritical must be at most {}",
                        services::max_streak)};
    }
    out.interval = std::clamp(check.interval, services::min_interval, services::max_interval);
    out.timeout = out.kind == CheckKind::Command ? consul_script_timeout : consul_timeout;
    if (check.timeout > Duration::zero())
        out.timeout = std::clamp(check.timeout, services::min_timeout, services::max_interval);
    out.rise = std::max(1U, static_cast<unsigned>(check.rise));
    out.fall = std::max(1U, static_cast<unsigned>(check.fall));
    return {};
}

Result<CheckSpec> to_check_spec(const api::RegisteredCheck& check) {
    const bool kinds[] = {!check.http.empty(), !check.tcp.empty(), check.ttl > Duration::zero()};
    if (std::ranges::count(kinds, true) != 1)
        return Error{"it needs exactly one of HTTP, TCP and TTL"};
    if (std::max({check.id.size(), check.name.size(), check.notes.size()}) > max_check_text_size) {
        return Error{fmt::format("CheckID, Name and Notes can have at most {} bytes each",
                                 max_check_text_size)};
    }
    CheckSpec out{.id = check.id,
                  .name = check.name,
                  .notes = check.notes,
                  .starts_passing = check.starts_passing};
    if (check.ttl > services::max_interval)
        return Error{"TTL must be at most 24h"};
    if (check.ttl > Duration::zero()) {
        out.kind = CheckKind::Ttl;
        out.ttl = std::max(check.ttl, services::min_interval);
        return out;
    }
    Result<void> result = check.http.empty() ? set_host_and_port(format::trim(check.tcp), 0, out)
                                             : set_http_request(check, out);
    if (result)
        result = set_schedule(check, out);
    if (!result)
        return result.error();
    return out;
}

Result<Spec> to_spec(const api::Registration& registration) {
    if (format::trim(registration.name).empty())
        return Error{"the service needs a Name"};
    if (registration.port > 65535)
        return Error{fmt::format("Port must be at most 65535, got {}", registration.port)};
    if (registration.weight > cluster::max_service_weight) {
        return Error{fmt::format(
            "Weights.Passing must be at most {}, got {}: scale all of the service's weights",
            cluster::max_service_weight, registration.weight)};
    }
    Spec spec{.name = instance_name_of(registration),
              .port = static_cast<std::uint16_t>(registration.port),
              .weight = std::max(1U, static_cast<std::uint32_t>(registration.weight)),
              .description = {.tags = registration.tags, .meta = registration.meta},
              .registered = true};
    if (registration.name != spec.name.service)
        spec.description.name = registration.name;
    if (registration.effective_id() != spec.name.to_string())
        spec.description.id = registration.effective_id();
    Result<void> result = set_instance_address(format::trim(registration.address), spec);
    if (result)
        result = services::validate(spec.description);
    if (result)
        result = add_checks(registration, spec);
    if (!result)
        return result.error();
    return spec;
}

}  // namespace muster::registry
