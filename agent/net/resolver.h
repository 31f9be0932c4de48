// Resolver looks up the A and AAAA records of seeds without blocking the event loop.
//
// Each request that contains host names runs on its own short-lived thread, so an idle agent has no
// resolver thread. A request with only IP addresses needs neither a thread nor DNS. The destructor
// abandons running lookups and their results, so shutdown never waits for a name server.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/net/asio_fwd.h"
#include "agent/net/seed.h"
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
};

class Resolver {
public:
    Resolver(asio::io_context& loop, AddressFamilies families, std::uint16_t default_port);
    ~Resolver();

    // Resolves `seeds`. Calls `done` once on the event loop, after this call has returned, with one
    // entry per seed in the same order. Does not call it after the Resolver is destroyed.
    void resolve(const std::vector<std::string>& seeds,
                 std::function<void(std::vector<Resolved>)> done);

private:
    struct Shared;
    std::shared_ptr<Shared> shared_;
    AddressFamilies families_;
    std::uint16_t default_port_;
};

}  // namespace muster::net
