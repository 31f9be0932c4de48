#include "agent/frontends/registry/check_target.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/features/services/http_check.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/format/input.h"
#include "swim/base/ascii.h"
#include "swim/base/percent.h"

namespace muster::registry {
namespace {

std::string request_path(BytesView text) {
    return (text.starts_with('/') ? "" : "/") + percent_encode(text.substr(0, text.find('#')));
}

void add_basic_authorization(BytesView credentials, services::HttpHeaders& headers) {
    if (std::ranges::any_of(headers, [](const auto& each) {
            return format::keyword(each.first) == "authorization";
        })) {
        return;
    }
    const bool has_password = credentials.contains(':');
    std::string value = "Basic ";
    format::append_base64(percent_decode(credentials) + (has_password ? "" : ":"), value);
    headers.emplace_back("Authorization", value);
}

}  // namespace

bool is_dns_name(BytesView text) {
    constexpr std::size_t max_size = 253;
    return text.size() <= max_size && ascii::has_only(text, ascii::is_alphanumeric, ".-_") &&
           !ascii::has_only(text, ascii::is_digit, ".");
}

Result<void> set_host_and_port(BytesView text, std::uint16_t default_port,
                               services::CheckSpec& check) {
    const std::size_t colon = text.ends_with(']') ? BytesView::npos : text.rfind(':');
    BytesView host = text.substr(0, colon);
    // Some clients put every host in brackets, as only IPv6 needs. Consul accepts that.
    if (host.starts_with('[') && host.ends_with(']') && !host.contains(':'))
        host = host.substr(1, host.size() - 2);
    const std::uint64_t port = colon == BytesView::npos || text.ends_with(':')
                                   ? default_port
                                   : format::parse_uint(text.substr(colon + 1)).value_or(0);
    if (port == 0 || port > 65535)
        return Error{"its target needs a port from 1 to 65535, as in localhost:8080"};
    check.port = static_cast<std::uint16_t>(port);
    if (is_dns_name(host)) {
        check.host = host;
        return {};
    }
    const Result<Endpoint> ip = Endpoint::parse(host.empty() ? "0.0.0.0" : host, 0);
    if (!ip || (!host.ends_with(']') && host.contains(':')))
        return Error{"its target needs a host such as 10.0.0.1, [::1] or web-1.example.org"};
    const char* const loopback = ip->is_ipv4() ? "127.0.0.1" : "::1";
    check.host = ip->is_wildcard() ? loopback : ip->ip_text();
    return {};
}

bool has_scheme(BytesView url) {
    return url.substr(std::min(url.find_first_of(":/?#"), url.size())).starts_with("://");
}

Result<void> set_url(BytesView url, services::CheckSpec& check) {
    std::string scheme = "http";
    if (has_scheme(url)) {
        scheme = format::keyword(url.substr(0, url.find(':')));
        url.remove_prefix(url.find(':') + 3);
    } else if (url.starts_with('/')) {
        scheme.clear();
    }
    if (scheme != "http" && scheme != "https")
        return Error{"HTTP must be a URL that starts with http:// or https://"};
    check.tls = scheme == "https";
    BytesView authority = url.substr(0, url.find_first_of("/?#"));
    check.path = request_path(url.substr(authority.size()));
    if (check.path.size() > services::max_path_size || !services::is_http_path(check.path)) {
        return Error{
            fmt::format("the URL's path must have at most {} bytes and no control characters",
                        services::max_path_size)};
    }
    if (const std::size_t at = authority.rfind('@'); at != BytesView::npos) {
        add_basic_authorization(authority.substr(0, at), check.headers);
        authority.remove_prefix(at + 1);
    }
    return set_host_and_port(authority, check.tls ? 443 : 80, check);
}

}  // namespace muster::registry
