// The rules for choosing the address that this agent advertises to its peers.
//
// The rules perform no I/O. They take the configuration and the host's routes as input, which the
// caller gets from interfaces.h.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/platform/net/host_address.h"
#include "swim/base/endpoint.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::net {

// The host's route to a seed or a member.
struct Route {
    Endpoint peer;
    Endpoint source;  // the local address that the route uses
};

// The input of the rules. The ports of local addresses are ignored.
struct AdvertiseFacts {
    Endpoint bind;                       // with the port that was actually bound
    std::optional<Endpoint> configured;  // --advertise; port 0 means the bind port
    bool prefer_ipv4 = false;        // applies to a dual-stack bind, which otherwise prefers IPv6
    std::vector<Route> seed_routes;  // in order of preference
    // The routes to live members on other hosts, or to the failed ones if none is live.
    std::vector<Route> member_routes;
    std::optional<Endpoint> current;  // the address that is advertised now
    // The local addresses of the first join: the one that the peer connected to, if it did, and the
    // source address of the route to the peer.
    std::vector<Endpoint> joined_at;
    std::optional<Endpoint> remembered;  // the address that the previous run advertised
    bool seeds_pending = false;          // some seed's name has not been resolved yet
    bool may_await = false;  // other hosts know `remembered`, and this one may still be booting
    std::optional<Endpoint> default_route_ipv4;  // source addresses of the default routes
    std::optional<Endpoint> default_route_ipv6;
    std::vector<HostAddress> own;   // all addresses of this host
    bool has_remote_seeds = false;  // some known seed is not a loopback address
    bool has_members = false;       // a member on another host is known, with or without a route
    bool has_contact = false;       // this run has received a message from a peer
    // The local address of a connection on which a peer has just answered or joined.
    std::optional<Endpoint> answered_at;
    TimePoint now;
};

// Why an address was chosen, from the strongest reason to the weakest.
enum class AdvertiseReason : std::uint8_t {
    Configured,
    Bound,
    SeedRoute,
    MemberRoute,
    Joined,
    Answered,
    Restored,
    SameInterface,
    DefaultRoute,
    Interface,
    Awaited,  // the previous run's address, which the host does not have yet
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

// AdvertiseTracker decides when a running agent changes its advertised address:
// - It returns to an address that it gave up as soon as the host can use that address again.
// - It replaces an address that is lost, or stays deprecated, with another one on the same
//   interface or in the same subnet. A deprecated address still works, so the members can follow.
// - It moves to another interface once a member has answered there, unless a route to a member
//   still uses the current one. A host whose tunnel is down thus keeps its private address.
//
// The last rule protects an address that other members know. Until they know it, the agent follows
// choose_advertise() when that has a stronger reason or a better guess, or when the address is
// lost.
class AdvertiseTracker {
public:
    // Starts over with `choice`, which is the result of choose_advertise(facts).
    void reset(const AdvertiseFacts& facts, const AdvertiseChoice& choice);
    // Applies the rules, and returns true if the address has changed. REQUIRES: reset() was called,
    // and the address is automatic.
    bool update(const AdvertiseFacts& facts);
    // Returns the members whose answer would move the agent. The caller must contact them over TCP,
    // because they send UDP responses to the advertised address.
    std::vector<Endpoint> members_to_ask(const AdvertiseFacts& facts) const;

    const AdvertiseChoice& choice() const { return choice_; }

private:
    bool is_known_to_members(const AdvertiseFacts& facts) const;
    bool needs_replacement(const AdvertiseFacts& facts) const;
    void replace_address(const AdvertiseFacts& facts);
    void follow_answer(const AdvertiseFacts& facts);
    void follow_routes(const AdvertiseFacts& facts);
    void move(const AdvertiseFacts& facts, AdvertiseChoice next);

    AdvertiseChoice choice_;
    HostAddress link_;                   // the address's interface and subnet when it was last seen
    std::vector<AdvertiseChoice> lost_;  // the addresses to return to, oldest first
    TimePoint deprecated_since_ = never;
};

// Returns a human-readable reason, such as "configured" or "the bind address".
const char* to_string(AdvertiseReason reason);

}  // namespace muster::net
