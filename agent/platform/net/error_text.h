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

// Returns the message for a datagram that the kernel refused to send to `to`.
std::string send_error_text(const Endpoint& to, const std::error_code& error);
// Returns what an operator can do about that error.
std::string send_error_advice(const std::error_code& error);

}  // namespace muster::net
