// The addresses that a check may connect to if a client, and not the operator, has defined it.
// Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swim/base/endpoint.h"

namespace muster::services {

struct IpNetwork {
    Endpoint address = {};  // in its shortest form
    unsigned prefix_length = 0;

    // Parses "10.0.0.0/8", "fd00::/8" or a single address.
    static Result<IpNetwork> parse(std::string_view text);
    std::string to_string() const;
    bool contains(const Endpoint& target) const;
    bool operator==(const IpNetwork&) const = default;
};

struct TargetLimit {
    std::vector<IpNetwork> networks = {};

    // Returns true for loopback, for this host's `own` addresses and for those in `networks`.
    bool permits(const Endpoint& target, const std::vector<Endpoint>& own) const;
    bool operator==(const TargetLimit&) const = default;
};

}  // namespace muster::services
