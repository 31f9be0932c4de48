// Sockets for code that does not use Asio.
#pragma once

#include <sys/socket.h>

#include "agent/platform/os/descriptor.h"
#include "swim/base/endpoint.h"

namespace muster::os {

// Returns a non-blocking socket of `type` that is bound to `endpoint`. A SOCK_STREAM socket also
// listens. On failure, returns an empty descriptor and leaves errno set.
Descriptor open_server_socket(const Endpoint& endpoint, int type);

// Fills in `address` and returns its size.
socklen_t to_sockaddr(const Endpoint& endpoint, sockaddr_storage& address);

// Returns the address that a socket is bound to.
Endpoint local_endpoint(int socket);

// Returns an unspecified endpoint unless `address` is an IPv4 or IPv6 address.
Endpoint to_endpoint(const sockaddr_storage& address);

}  // namespace muster::os
