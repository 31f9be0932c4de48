// Parses the targets of Consul's checks. Errors never quote a URL, which may hold a password. Pure.
#pragma once

#include "agent/features/services/spec.h"

namespace muster::registry {

// Returns true if `text` is a DNS name and cannot be taken for an IP address.
bool is_dns_name(BytesView text);

// Sets the host and the port from HOST:PORT. As in Go, an empty or wildcard host means loopback.
// `default_port` is 0 if the port is required.
Result<void> set_host_and_port(BytesView text, std::uint16_t default_port,
                               services::CheckSpec& check);
// Returns true if `url` begins with SCHEME://.
bool has_scheme(BytesView url);
// Sets the host, port, path and `tls`. USER:PASSWORD@ adds an Authorization header if there is
// none. As in curl, a URL without a scheme means http.
Result<void> set_url(BytesView url, services::CheckSpec& check);

}  // namespace muster::registry
