#include "agent/platform/net/host_port.h"

#include <fmt/format.h>

#include <algorithm>

#include "swim/base/ascii.h"
#include "swim/base/integers.h"

namespace muster::net {

namespace {

constexpr std::size_t max_host_name = 253;  // RFC 1035 section 2.3.4, as text

// getaddrinfo would read "7946" or "10.0.1" as an abbreviated IPv4 address.
bool is_numeric(std::string_view host) {
    return ascii::has_only(host, ascii::is_digit, ".");
}

}  // namespace

std::string HostPort::to_string() const {
    if (!endpoint.is_unspecified())
        return endpoint.to_string();
    return !name.empty() && endpoint.port() == 0 ? name
                                                 : name + ":" + std::to_string(endpoint.port());
}

Result<HostPort> parse_host_port(std::string_view text, std::uint16_t default_port) {
    if (const Result<Endpoint> literal = Endpoint::parse(text, default_port))
        return HostPort{literal->plain(), {}};
    const std::size_t colon = text.rfind(':');
    const bool has_port = colon != std::string_view::npos;
    const std::string_view host = text.substr(0, colon);
    const bool is_name = is_host_name(host) && !is_numeric(host);
    const bool is_ip = (host.starts_with('[') || !host.contains(':')) && Endpoint::parse(host, 0);
    if (!is_name && !(has_port && (host.empty() || is_ip))) {
        return Error{"'" + std::string(text) +
                     "' is not an address (examples: 10.0.0.1, 10.0.0.1:7946, [::1]:7946, "
                     "host.example.org or :7946)"};
    }
    std::uint16_t port = default_port;
    if (has_port) {
        const std::string_view digits = text.substr(colon + 1);
        const auto number = parse_integer<std::uint16_t>(digits);
        if (!number || is_ip) {
            return Error{fmt::format(
                "'{}' in '{}' is not a port (a number from 0 to 65535 is expected)", digits, text)};
        }
        port = *number;
    }
    return HostPort{Endpoint().with_port(port), ascii::lowercase(host)};
}

bool is_host_name(std::string_view text) {
    return !text.empty() && text.size() <= max_host_name &&
           ascii::has_only(text, ascii::is_alphanumeric, ".-_");
}

}  // namespace muster::net
