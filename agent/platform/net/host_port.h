// Parses an address as the operator writes it: IP[:PORT], [IPV6]:PORT, NAME[:PORT] or :PORT.
// Performs no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::net {

struct HostPort {
    Endpoint endpoint;  // always has the port, but is unspecified for NAME and :PORT
    std::string name;   // in lower case; empty for an IP address and for :PORT

    std::string to_string() const;
};

// Parses `text`. An explicit port 0 is kept. The error quotes `text` and gives the expected form.
Result<HostPort> parse_host_port(std::string_view text, std::uint16_t default_port);

// Returns true if `text` has the length and the characters of a DNS name.
bool is_host_name(std::string_view text);

}  // namespace muster::net
