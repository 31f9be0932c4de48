// Resolver looks up the A, AAAA and SRV records of seeds without blocking the event loop.
//
// Each name is looked up on its own short-lived thread, so a name that hangs does not delay the
// others, and an idle agent has no resolver thread. IP addresses need neither a thread nor DNS. The
// destructor abandons running lookups and their results, so shutdown never waits for a name server.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/platform/net/asio_fwd.h"
#include "agent/platform/net/name_lookup.h"
#include "agent/platform/net/seed.h"
#include "swim/base/endpoint.h"

namespace muster::net {

struct Resolved {
    std::string seed;                 // the original text
    std::vector<Endpoint> endpoints;  // empty if and only if there is an error
    std::string error;                // human-readable; the caller adds the seed
};

// The address families that the agent's sockets can reach.
struct AddressFamilies {
    bool ipv4 = true;
    bool ipv6 = true;
    // Drop a name's IPv6 addresses if this host has a route to one of its IPv4 addresses.
    bool prefer_ipv4 = false;
};

// The blocking calls that Resolver runs on its threads. Tests substitute their own.
struct NameService {
    std::function<Result<std::vector<Endpoint>>(const std::string&)> host = look_up_host;
    std::function<Result<std::vector<SrvRecord>>(const std::string&)> srv = look_up_srv;
};

class Resolver {
public:
    static constexpr std::size_t max_threads = 32;  // further lookups wait for a free one
    using Callback = std::function<void(std::vector<Resolved>)>;

    Resolver(asio::io_context& loop, AddressFamilies families, std::uint16_t default_port,
             NameService names = {});
    ~Resolver();

    // Resolves `seeds`. Calls `done` once on the event loop, after this call has returned, with one
    // entry per seed in the same order. Before that, calls `progress`, if it is set, whenever a
    // lookup has found addresses. An entry may then have neither addresses nor an error. Calls
    // neither after the Resolver is destroyed.
    void resolve(const std::vector<std::string>& seeds, Callback done, Callback progress = {});
    // Applies to the lookups that start from now on.
    void set_families(AddressFamilies families);

private:
    class Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace muster::net
