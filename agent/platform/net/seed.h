// Parses a seed: HOST, HOST:PORT, ADDRESS, [IPV6]:PORT, :PORT for this host, or the name of an SRV
// record. Serf's NAME/ prefix for a known member is accepted and ignored. Performs no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::net {

struct Seed {
    std::string text;  // the original text
    std::string host;  // the name to resolve; empty if `literal` is set
    std::uint16_t port = 0;
    std::optional<Endpoint> literal;
    bool is_srv = false;  // `host` is _SERVICE._PROTOCOL.DOMAIN, and no port was given
};

// Parses `text`. The error quotes it and describes the expected form.
Result<Seed> parse_seed(std::string_view text, std::uint16_t default_port);
// Fails for a subnet such as 10.0.0.0/24, which parse_seed() reads as NAME/HOST.
Result<void> check_not_subnet(std::string_view text);

}  // namespace muster::net
