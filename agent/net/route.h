// The rules for choosing the address that this agent advertises to its peers.
//
// The rules perform no I/O. They take the configuration and the host's routes as input, which the
// caller gets from interfaces.h.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/net/host_address.h"
#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::net {

// The input of choose_advertise(). Source addresses are local addresses in order of preference.
// Their ports are ignored.
struct AdvertiseFacts {
    Endpoint bind;                       // with the port that was actually bound
    std::optional<Endpoint> configured;  // --advertise; port 0 means the bind port
    bool prefer_ipv4 = false;  // applies to a dual-stack bind, which otherwise prefers IPv6
    std::vector<Endpoint> toward_seeds;  // source addresses of the routes to the seeds
    // The address that is advertised now. It is kept if it appears in `toward_seeds`. Unset once a
    // seed has responded, because the route to that seed then comes first in `toward_seeds`.
    std::optional<Endpoint> current;
    // The local addresses of the first join: the one that the peer connected to, if it did, and the
    // source address of the route to the peer.
    std::vector<Endpoint> joined_at;
    std::optional<Endpoint> remembered;          // the address that the previous run advertised
    bool seeds_pending = false;                  // some seed's name has not been resolved yet
    std::optional<Endpoint> default_route_ipv4;  // source addresses of the default routes
    std::optional<Endpoint> default_route_ipv6;
    std::vector<HostAddress> own;   // all addresses of this host
    bool has_remote_seeds = false;  // some known seed is not a loopback address
};

// Why an address was chosen, from the strongest reason to the weakest.
enum class AdvertiseReason : std::uint8_t {
    Configured,
    Bound,
    SeedRoute,
    Joined,
    Restored,
    DefaultRoute,
    Interface,
    OnlyLoopback,
};

struct AdvertiseChoice {
    // The address in its wire form. As in memberlist, an IPv4 address has 16 bytes if it was chosen
    // for a wildcard bind, and 4 bytes if it was given explicitly.
    Endpoint endpoint;
    AdvertiseReason reason = AdvertiseReason::Bound;
    std::string warning;  // empty if there is none
};

// Returns true if the address is to be chosen from the host's: the bind address is a wildcard, and
// --advertise gives at most a port.
bool is_automatic(const Endpoint& bind, const std::optional<Endpoint>& configured);

// Chooses the address. Fails if --advertise is a wildcard. REQUIRES: facts.bind has a port.
Result<AdvertiseChoice> choose_advertise(const AdvertiseFacts& facts);

// AdvertiseTracker decides when a running agent changes its advertised address. Peers distrust a
// known name at a new address, so changes are kept rare:
// - An address that the host still has is kept, unless the new one has a stronger reason.
// - A substitute for a lost address is dropped once the lost address, or an equally good successor,
//   has been available for three polls. (A VPN may assign a new address when it reconnects.) A
//   brief outage of one interface thus does not move the agent to another network permanently.
// - The agent never falls back to loopback, because it has no peers to notify without a network.
// - The agent waits a minute before it falls back to an arbitrary interface, because missing routes
//   may come back.
class AdvertiseTracker {
public:
    // Considers `next`, the current result of choose_advertise(), and returns true if it was
    // adopted. `own` lists the host's addresses. Call about every 10 seconds.
    bool poll(const AdvertiseChoice& next, const std::vector<Endpoint>& own);
    // Adopts `next` unconditionally.
    void adopt(const AdvertiseChoice& next);

    const AdvertiseChoice& choice() const { return choice_; }

private:
    unsigned polls_needed(const AdvertiseChoice& next, bool lost) const;

    AdvertiseChoice choice_;
    std::optional<Endpoint> lost_address_;  // set while a substitute is advertised
    std::optional<Endpoint> candidate_;
    unsigned polls_ = 0;  // consecutive polls that proposed candidate_
};

// Returns a human-readable reason, such as "configured" or "the bind address".
const char* to_string(AdvertiseReason reason);

}  // namespace muster::net
