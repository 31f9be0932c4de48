#include "agent/platform/net/seed.h"

#include <fmt/format.h>

#include "agent/platform/net/host_port.h"
#include "swim/base/ascii.h"
#include "swim/base/integers.h"

namespace muster::net {

namespace {

// SRV records are named _SERVICE._PROTOCOL.DOMAIN (RFC 2782).
bool is_srv_name(std::string_view host) {
    const std::size_t dot = host.find('.');
    return host.starts_with('_') && dot != std::string_view::npos &&
           host.substr(dot + 1).starts_with('_');
}

Error invalid_seed_error(std::string_view text) {
    return {"'" + std::string(text) +
            "' is not a seed (use HOST, HOST:PORT, an IP address or [IPV6]:PORT)"};
}

}  // namespace

Result<Seed> parse_seed(std::string_view text, std::uint16_t default_port) {
    std::string_view rest = text;
    if (const auto slash = rest.find('/'); slash != std::string_view::npos)
        rest.remove_prefix(slash + 1);
    Seed seed{std::string(text), {}, default_port, {}};
    if (Result<Endpoint> literal = Endpoint::parse(rest, default_port)) {
        if (literal->port() == 0 || literal->is_wildcard())
            return invalid_seed_error(text);
        seed.port = literal->port();
        seed.literal = *literal;
        return seed;
    }
    std::string_view host = rest;
    if (const auto colon = rest.rfind(':'); colon != std::string_view::npos) {
        host = rest.substr(0, colon);
        const std::string_view port = rest.substr(colon + 1);
        seed.port = parse_integer<std::uint16_t>(port).value_or(0);
        if (seed.port == 0) {
            return Error{
                fmt::format("'{}' is not a seed: '{}' is not a port (1 to 65535)", text, port)};
        }
        if (host.empty()) {
            seed.literal = *Endpoint::parse("127.0.0.1", seed.port);
            return seed;
        }
    } else {
        seed.is_srv = is_srv_name(host);
    }
    if (!is_host_name(host))
        return invalid_seed_error(text);
    seed.host = std::string(host);
    return seed;
}

Result<void> check_not_subnet(std::string_view text) {
    const std::size_t slash = text.find('/');
    if (slash == std::string_view::npos || !Endpoint::parse(text.substr(0, slash), 0))
        return {};
    const std::string_view rest = text.substr(slash + 1);
    const std::string_view mask = rest.substr(0, rest.rfind(':'));
    const bool is_length = !mask.empty() && ascii::has_only(mask, ascii::is_digit);
    if (!is_length && !mask.starts_with("255."))
        return {};
    return Error{"a subnet is not a seed (give a member's address, or use musterd --discover)"};
}

}  // namespace muster::net
