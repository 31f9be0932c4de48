#include "agent/net/route.h"

#include <algorithm>
#include <limits>

namespace muster::net {

namespace {

// Returns true if a socket bound to the wildcard `bind` can receive at `address`. An IPv6 wildcard
// is dual-stack. An IPv4 socket serves only IPv4.
bool serves(const Endpoint& bind, const Endpoint& address) {
    return !bind.is_ipv4() || address.is_ipv4();
}

const Endpoint* first_routable(const Endpoint& bind, const std::vector<Endpoint>& addresses) {
    const auto found =
        std::find_if(addresses.begin(), addresses.end(), [&](const Endpoint& address) {
            return serves(bind, address) && !address.is_loopback() && !address.is_wildcard() &&
                   !address.is_unspecified();
        });
    return found == addresses.end() ? nullptr : &*found;
}

AdvertiseChoice for_wildcard(const AdvertiseFacts& facts) {
    const std::uint16_t port = facts.bind.port();
    const auto choice = [port](const Endpoint& address, AdvertiseReason reason) {
        return AdvertiseChoice{address.with_port(port).mapped(), reason, {}};
    };
    const bool current_has_seed_route =
        facts.current && std::any_of(facts.toward_seeds.begin(), facts.toward_seeds.end(),
                                     [&](const Endpoint& source) {
                                         return source.plain().ip() == facts.current->plain().ip();
                                     });
    if (current_has_seed_route && !facts.current->is_loopback())
        return choice(*facts.current, AdvertiseReason::SeedRoute);
    if (const Endpoint* source = first_routable(facts.bind, facts.toward_seeds))
        return choice(*source, AdvertiseReason::SeedRoute);
    // If all seeds are on loopback, the peers run on this host and expect a loopback address.
    if (!facts.toward_seeds.empty() && !facts.has_remote_seeds &&
        serves(facts.bind, facts.toward_seeds.front()))
        return choice(facts.toward_seeds.front(), AdvertiseReason::SeedRoute);
    std::vector<Endpoint> defaults;
    if (!facts.bind.is_ipv4() && facts.default_route_ipv6)
        defaults.push_back(*facts.default_route_ipv6);
    if (facts.default_route_ipv4)
        defaults.push_back(*facts.default_route_ipv4);
    if (const Endpoint* source = first_routable(facts.bind, defaults))
        return choice(*source, AdvertiseReason::DefaultRoute);
    if (const Endpoint* address = first_routable(facts.bind, facts.own))
        return choice(*address, AdvertiseReason::Interface);
    return choice(*Endpoint::from_bytes(BytesView("\x7f\0\0\1", 4), port),
                  AdvertiseReason::OnlyLoopback);
}

}  // namespace

Result<AdvertiseChoice> choose_advertise(const AdvertiseFacts& facts) {
    AdvertiseChoice choice;
    if (facts.configured) {
        if (facts.configured->is_wildcard()) {
            return Error{"cannot advertise " + facts.configured->ip_text() +
                         ": other members cannot reach a wildcard address (use an address of this "
                         "host, or omit --advertise)"};
        }
        const std::uint16_t port = facts.configured->port();
        choice.endpoint = facts.configured->plain().with_port(port != 0 ? port : facts.bind.port());
        choice.reason = AdvertiseReason::Configured;
    } else if (!facts.bind.is_wildcard()) {
        choice.endpoint = facts.bind.plain();
        choice.reason = AdvertiseReason::Bound;
    } else {
        choice = for_wildcard(facts);
    }
    if (choice.reason == AdvertiseReason::OnlyLoopback) {
        choice.warning = "only a loopback address was found: advertising " +
                         choice.endpoint.to_string() +
                         ", which other hosts cannot reach (set --advertise, or --bind [::] on an "
                         "IPv6-only host)";
    } else if (choice.endpoint.is_loopback() && facts.has_remote_seeds) {
        choice.warning = "advertising the loopback address " + choice.endpoint.to_string() +
                         " to other hosts, which cannot reach it (see --bind and --advertise)";
    }
    return choice;
}

unsigned AdvertiseTracker::polls_needed(const AdvertiseChoice& next, bool lost) const {
    constexpr unsigned never = std::numeric_limits<unsigned>::max();
    if (next.endpoint == choice_.endpoint || next.reason == AdvertiseReason::OnlyLoopback)
        return never;
    // Switch at once for a stronger reason, or to leave a loopback address that was chosen while
    // only local seeds were known.
    if (next.reason < choice_.reason ||
        (next.reason == choice_.reason && choice_.endpoint.is_loopback()))
        return 1;
    if (lost)
        return next.reason == AdvertiseReason::Interface && choice_.reason < next.reason ? 6 : 1;
    const bool is_as_good = lost_address_ && next.reason <= choice_.reason;
    return next.endpoint == lost_address_ || is_as_good ? 3 : never;
}

bool AdvertiseTracker::poll(const AdvertiseChoice& next, const std::vector<Endpoint>& own) {
    // Seed names are resolved after startup, so the same address may gain a stronger reason.
    if (next.endpoint == choice_.endpoint)
        choice_.reason = std::min(choice_.reason, next.reason);
    const bool lost = std::none_of(own.begin(), own.end(), [&](const Endpoint& address) {
        return address.plain().ip() == choice_.endpoint.plain().ip();
    });
    polls_ = candidate_ == next.endpoint ? polls_ + 1 : 1;
    candidate_ = next.endpoint;
    if (polls_ < polls_needed(next, lost))
        return false;
    const std::optional<Endpoint> original = lost_address_ ? lost_address_ : choice_.endpoint;
    adopt(next);
    if (lost && next.endpoint != original)
        lost_address_ = original;
    return true;
}

void AdvertiseTracker::adopt(const AdvertiseChoice& next) {
    choice_ = next;
    lost_address_.reset();
}

const char* to_string(AdvertiseReason reason) {
    switch (reason) {
        case AdvertiseReason::Configured:
            return "configured";
        case AdvertiseReason::Bound:
            return "the bind address";
        case AdvertiseReason::SeedRoute:
            return "the source address of the route to a seed";
        case AdvertiseReason::Restored:
            return "that of before its restart, until all seeds' names are looked up";
        case AdvertiseReason::DefaultRoute:
            return "the source address of the default route";
        case AdvertiseReason::Interface:
            return "an interface's address: there is no default route";
        case AdvertiseReason::OnlyLoopback:
            return "loopback: this host has no other address";
    }
    return "?";
}

}  // namespace muster::net
