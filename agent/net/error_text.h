// Turns socket errors into messages that explain the failure and suggest a fix. Performs no I/O.
#pragma once

#include <string>
#include <system_error>

#include "swim/base/endpoint.h"

namespace muster::net {

// Returns the message for a failure to bind `address`.
std::string bind_error_text(const Endpoint& address, const std::error_code& error);

// Returns the message for a failed outbound stream. The caller adds the peer's address.
std::string dial_error_text(const std::error_code& error);

}  // namespace muster::net
