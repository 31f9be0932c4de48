// The options of the DNS responder.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "swim/base/endpoint.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::dns {

inline constexpr std::uint16_t default_port = 8600;
// Leaves room for a service's longest plain name within the 253 characters that DNS allows.
inline constexpr std::size_t max_domain_size = 200;
inline constexpr Duration max_ttl = std::chrono::hours(1);

struct Config {
    Endpoint listen = {};                    // unspecified: DNS is off; port 0 picks a free port
    std::string domain = "muster.internal";  // as parse_domain() returns it
    std::string datacenter = "dc1";  // as parse_datacenter() returns it; also for Consul's API
    Duration ttl = {};               // of positive answers; whole seconds, at most max_ttl
    bool single_address = false;  // a service's A or AAAA answer has one address, chosen by weight
    std::uint64_t seed = 0;       // for the order of answers; the agent sets it

    bool enabled() const { return !listen.is_unspecified(); }
};

// Validates a domain name. Returns it in lower case and without a trailing dot.
Result<std::string> parse_domain(std::string_view text);
// Validates the name of a datacenter. Returns it in lower case.
Result<std::string> parse_datacenter(std::string_view text);

}  // namespace muster::dns
