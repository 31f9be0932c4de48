// Which address the others are told: the first thing that goes wrong on day one.
//
// The rule is pure: choose_advertise() decides from what the host's routes and the configuration
// say. Beside it, the questions to the kernel, which send nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::net {

// What is known when an address must be chosen. Sources are addresses of this host (their ports
// mean nothing), in the order of preference.
struct AdvertiseFacts {
    Endpoint bind;                       // as bound, with its port
    std::optional<Endpoint> configured;  // --advertise; port 0: the bind port
    std::vector<Endpoint> toward_seeds;  // source addresses of the routes to the seeds, the
                                         // first seed that answered first
    // What the others are told already, until a seed has answered: it stays while it is one of
    // these.
    std::optional<Endpoint> told;
    std::optional<Endpoint> default_route_ipv4;  // source addresses of the default routes
    std::optional<Endpoint> default_route_ipv6;
    std::vector<Endpoint> own;     // all addresses of this host
    bool seeds_elsewhere = false;  // a seed is known that is not loopback
};

// The better reasons first.
enum class AdvertiseReason : std::uint8_t {
    Configured,
    Bound,
    SeedRoute,
    Remembered,
    DefaultRoute,
    Interface,
    OnlyLoopback,
};

struct AdvertiseChoice {
    // In the form to be announced: 16 bytes for an IPv4 address that was chosen because of a
    // wildcard bind, as a reference node announces it; 4 bytes for one that was given.
    Endpoint endpoint;
    AdvertiseReason reason = AdvertiseReason::Bound;
    std::string warning;  // empty: none
};

// The error: --advertise is a wildcard. REQUIRES: facts.bind has a port.
Result<AdvertiseChoice> choose_advertise(const AdvertiseFacts& facts);

// The address that a running agent tells, followed when it changes. Each move is a new address
// under an old name, which costs the others' trust. So one that this host still has is kept, unless
// the reason for the next is better. One that stands in for an address that was lost gives way to
// that when it is back for some time, or to whatever follows it (a VPN gives another one, after it
// was down): a network card that was down for a moment has not moved a host to its other network
// for good. None is given up for loopback, since an agent without a network has nobody to tell;
// nor, in the first minute, for that of just any interface: where routes are missing they may come
// back.
class Followed {
public:
    // `next` is what would be chosen now that this host has the addresses `own`; asked for about
    // every 10 seconds. Whether it was taken.
    bool look(const AdvertiseChoice& next, const std::vector<Endpoint>& own);
    // Takes it in any case.
    void move(const AdvertiseChoice& next);

    const AdvertiseChoice& choice() const { return choice_; }

private:
    unsigned looks_needed(const AdvertiseChoice& next, bool lost) const;

    AdvertiseChoice choice_;
    std::optional<Endpoint> home_;  // was lost, and another has been told since
    std::optional<Endpoint> wanted_;
    unsigned looks_ = 0;  // in a row that wanted it
};

// "configured", "the bind address", "the source address of the route to a seed", ...
const char* to_string(AdvertiseReason reason);

// The source address that this host would use towards `target`, without a port; none without a
// route. Asks the kernel by connecting a UDP socket, which sends nothing.
std::optional<Endpoint> source_toward(const Endpoint& target);
// The source addresses of the default routes.
std::optional<Endpoint> default_source_ipv4();
std::optional<Endpoint> default_source_ipv6();
// All addresses of the interfaces that are up, without ports; IPv6 link-local ones left out.
std::vector<Endpoint> own_addresses();

}  // namespace muster::net
