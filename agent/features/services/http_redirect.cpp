#include "agent/features/services/http_redirect.h"

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "agent/features/services/http_check.h"
#include "agent/platform/format/input.h"
#include "swim/base/percent.h"

namespace muster::services {
namespace {

// Returns true if a URL's HOST[:PORT] is one of the names under which the check knows its server.
bool names_checked_server(std::string_view authority, const CheckSpec& spec,
                          const Endpoint& target) {
    const auto with_port = [&spec](std::string_view text) {
        const bool has_port = !text.ends_with(']') && text.contains(':');
        return format::keyword(text) + (has_port ? "" : spec.tls ? ":443" : ":80");
    };
    const std::string wanted = with_port(authority);
    const std::string port = ":" + std::to_string(target.port());
    for (const std::string& name : {spec.host, spec.server_name})
        if (!name.empty() && wanted == format::keyword(name) + port)
            return true;
    return wanted == with_port(host_header(spec, target)) || wanted == target.to_string();
}

// Returns the path and the query to which `reference` leads from `base`.
std::string resolve_reference(std::string_view base, std::string_view reference) {
    std::string path;
    if (reference.empty())
        path = base;
    else if (reference.starts_with('?'))
        path = base.substr(0, base.find('?'));
    else if (!reference.starts_with('/'))
        path = base.substr(0, base.rfind('/', base.find('?')) + 1);
    return path + percent_encode(reference);
}

}  // namespace

std::optional<Bytes> find_location(BytesView bytes) {
    constexpr BytesView name = "location:";
    for (std::size_t size = bytes.find('\n'); size != BytesView::npos; size = bytes.find('\n')) {
        const BytesView line = format::trim(bytes.substr(0, size));
        bytes.remove_prefix(size + 1);
        if (line.empty())
            return Bytes();
        if (format::keyword(line.substr(0, name.size())) == name)
            return Bytes(format::trim(line.substr(name.size())));
    }
    return std::nullopt;
}

Result<CheckSpec> follow_redirect(const CheckSpec& spec, const Endpoint& target,
                                  const CheckResult& response) {
    const Error elsewhere{"it redirects to another scheme, host or port: check that one instead"};
    std::string_view location = response.location;
    location = location.substr(0, location.find('#'));
    if (const std::size_t end = location.find_first_of(":/?");
        end != std::string_view::npos && location[end] == ':') {
        if (format::keyword(location.substr(0, end)) != spec.kind_name())
            return elsewhere;
        location.remove_prefix(end + 1);
    }
    std::string base = request_target(spec.path);
    if (location.starts_with("//")) {
        location.remove_prefix(2);
        const std::string_view authority = location.substr(0, location.find_first_of("/?"));
        if (!names_checked_server(authority, spec, target))
            return elsewhere;
        location.remove_prefix(authority.size());
        base = "/";
    }
    CheckSpec next = spec;
    next.path = resolve_reference(base, location);
    if (!is_http_path(next.path)) {
        return Error{fmt::format("its Location has a control character or more than {} bytes",
                                 max_path_size)};
    }
    if (!response.keeps_method && next.method != "HEAD")
        next.method = "GET";
    return next;
}

}  // namespace muster::services
