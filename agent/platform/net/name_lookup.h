// Blocking lookups through the C library's resolver. Errors are human-readable and do not repeat
// the name.
//
// Thread safety: these functions may be called from any thread, but never from a running event
// loop.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::net {

// Returns the distinct IPv4 and IPv6 addresses of `name`, with port 0.
Result<std::vector<Endpoint>> look_up_host(const std::string& name);
// Makes the calling thread's lookups ignore the search list in resolv.conf. A final dot in the name
// would do that too, but such a name is not found in /etc/hosts.
void disable_search_list();

struct SrvRecord {
    std::string target;
    std::uint16_t port = 0;
    std::uint16_t priority = 0;
};

inline constexpr std::size_t max_srv_records = 64;

// Returns the SRV records of `name`, as parse_srv_response() does. The list may be empty.
Result<std::vector<SrvRecord>> look_up_srv(const std::string& name);

// Returns the first max_srv_records SRV records of a DNS response, in order of priority. Skips
// records that have no target or no port. Performs no I/O.
Result<std::vector<SrvRecord>> parse_srv_response(BytesView response);

}  // namespace muster::net
