// The options of the DNS responder.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::dns {

inline constexpr std::uint16_t default_port = 8600;
// Leaves room for the longest name in the zone within the 253 characters that DNS allows.
inline constexpr std::size_t max_domain_size = 200;

struct Config {
    Endpoint listen = {};                    // unspecified: DNS is off; port 0 picks a free port
    std::string domain = "muster.internal";  // as parse_domain() returns it
    std::uint64_t seed = 0;                  // for the order of answers; the agent sets it

    bool enabled() const { return !listen.is_unspecified(); }
};

// Validates a domain name. Returns it in lower case and without a trailing dot.
Result<std::string> parse_domain(std::string_view text);

}  // namespace muster::dns
