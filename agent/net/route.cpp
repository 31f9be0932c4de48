#include "agent/net/route.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <utility>

namespace muster::net {

namespace {

// Returns true if a socket bound to the wildcard `bind` can receive at `address`. An IPv6 wildcard
// is dual-stack. An IPv4 socket serves only IPv4.
bool serves(const Endpoint& bind, const Endpoint& address) {
    return !bind.is_ipv4() || address.is_ipv4();
}

bool is_routable(const AdvertiseFacts& facts, const Endpoint& address) {
    return serves(facts.bind, address) && !address.is_loopback() && !address.is_wildcard() &&
           !address.is_unspecified();
}

HostAddress::Kind kind_of(const AdvertiseFacts& facts, const Endpoint& address) {
    const HostAddress* const own = find_address(facts.own, address);
    return own != nullptr ? own->kind : HostAddress::Kind::Stable;
}

// The kernel prefers a temporary IPv6 address as the source, and may pick a virtual IP. Returns the
// stable address of the same subnet instead, if there is one.
Endpoint stabilised(const AdvertiseFacts& facts, const Endpoint& source) {
    if (kind_of(facts, source) == HostAddress::Kind::Stable)
        return source;
    const auto stable =
        std::find_if(facts.own.begin(), facts.own.end(), [&](const HostAddress& own) {
            return own.kind == HostAddress::Kind::Stable && own.contains(source);
        });
    return stable != facts.own.end() ? stable->ip : source;
}

// Returns true if two addresses of this host are in one subnet, or of one family on one device.
bool share_link(const AdvertiseFacts& facts, const Endpoint& a, const Endpoint& b) {
    const HostAddress* const first = find_address(facts.own, a);
    const HostAddress* const second = find_address(facts.own, b);
    return first != nullptr && second != nullptr && a.is_ipv4() == b.is_ipv4() &&
           (first->contains(b) || first->device() == second->device());
}

// Each of the following rules returns an address, or nullopt if it does not apply.

std::optional<Endpoint> remembered_address(const AdvertiseFacts& facts) {
    if (!facts.remembered || !is_routable(facts, *facts.remembered))
        return std::nullopt;
    // Only the route to a seed justifies an unstable address, and that route may not be known yet.
    const HostAddress* const own = find_address(facts.own, *facts.remembered);
    const bool is_usable =
        own != nullptr && (own->kind == HostAddress::Kind::Stable || facts.seeds_pending);
    return is_usable ? facts.remembered : std::nullopt;
}

std::optional<Endpoint> seed_route_address(const AdvertiseFacts& facts) {
    std::vector<Endpoint> sources;
    for (const Endpoint& source : facts.toward_seeds)
        if (is_routable(facts, source))
            sources.push_back(stabilised(facts, source));
    const auto any_source = [&](const auto& matches) {
        return std::any_of(sources.begin(), sources.end(), matches);
    };
    const std::optional<Endpoint> remembered = remembered_address(facts);
    if (remembered && kind_of(facts, *remembered) == HostAddress::Kind::Stable &&
        any_source(
            [&](const Endpoint& source) { return share_link(facts, source, *remembered); })) {
        return remembered;
    }
    if (facts.current &&
        any_source([&](const Endpoint& source) { return source.same_host(*facts.current); })) {
        return facts.current;
    }
    if (facts.prefer_ipv4)
        std::stable_partition(sources.begin(), sources.end(), std::mem_fn(&Endpoint::is_ipv4));
    if (!sources.empty())
        return sources.front();
    // If all seeds are on loopback, the peers run on this host and expect a loopback address.
    if (!facts.toward_seeds.empty() && !facts.has_remote_seeds &&
        serves(facts.bind, facts.toward_seeds.front())) {
        return facts.toward_seeds.front();
    }
    return std::nullopt;
}

std::optional<Endpoint> joined_address(const AdvertiseFacts& facts) {
    for (const Endpoint& local : facts.joined_at) {
        const Endpoint address = stabilised(facts, local);
        const HostAddress* const own = find_address(facts.own, address);
        if (own != nullptr && own->kind == HostAddress::Kind::Stable && is_routable(facts, address))
            return address;
    }
    return std::nullopt;
}

std::optional<Endpoint> interface_address(const AdvertiseFacts& facts) {
    const HostAddress* best = nullptr;
    for (const HostAddress& own : facts.own) {
        if (is_routable(facts, own.ip) &&
            (best == nullptr || is_better(own, *best, /*prefer_ipv4=*/true))) {
            best = &own;
        }
    }
    return best != nullptr ? std::optional(best->ip) : std::nullopt;
}

std::optional<Endpoint> default_route_address(const AdvertiseFacts& facts) {
    const auto usable = [&](const std::optional<Endpoint>& source) -> std::optional<Endpoint> {
        if (!source || !is_routable(facts, *source) ||
            kind_of(facts, *source) >= HostAddress::Kind::Container) {
            return std::nullopt;
        }
        return stabilised(facts, *source);
    };
    const std::optional<Endpoint> ipv4 = usable(facts.default_route_ipv4);
    const std::optional<Endpoint> ipv6 = usable(facts.default_route_ipv6);
    if (!facts.prefer_ipv4)
        return ipv6 ? ipv6 : ipv4;
    // Peers may listen only on IPv4, so a stable IPv4 address wins even without a default route.
    const std::optional<Endpoint> best = interface_address(facts);
    const bool has_ipv4 =
        ipv4 || (best && best->is_ipv4() && kind_of(facts, *best) == HostAddress::Kind::Stable);
    return has_ipv4 ? ipv4 : ipv6;
}

AdvertiseChoice for_wildcard(const AdvertiseFacts& facts, std::uint16_t port) {
    using Rule = std::optional<Endpoint> (*)(const AdvertiseFacts&);
    const std::pair<Rule, AdvertiseReason> rules[] = {
        {seed_route_address, AdvertiseReason::SeedRoute},
        {joined_address, AdvertiseReason::Joined},
        {remembered_address, AdvertiseReason::Restored},
        {default_route_address, AdvertiseReason::DefaultRoute},
        {interface_address, AdvertiseReason::Interface}};
    for (const auto& [rule, reason] : rules)
        if (const std::optional<Endpoint> address = rule(facts))
            return {address->with_port(port).mapped(), reason, {}};
    return {Endpoint::parse("127.0.0.1", port)->mapped(), AdvertiseReason::OnlyLoopback, {}};
}

}  // namespace

bool is_automatic(const Endpoint& bind, const std::optional<Endpoint>& configured) {
    return bind.is_wildcard() && (!configured || configured->is_unspecified());
}

Result<AdvertiseChoice> choose_advertise(const AdvertiseFacts& facts) {
    AdvertiseChoice choice;
    const bool has_port = facts.configured && facts.configured->port() != 0;
    const std::uint16_t port = has_port ? facts.configured->port() : facts.bind.port();
    if (facts.configured && !facts.configured->is_unspecified()) {
        if (facts.configured->is_wildcard()) {
            return Error{"cannot advertise " + facts.configured->ip_text() +
                         ": other members cannot reach a wildcard address (use an address of this "
                         "host, or omit --advertise)"};
        }
        choice.endpoint = facts.configured->plain().with_port(port);
        choice.reason = AdvertiseReason::Configured;
    } else if (!facts.bind.is_wildcard()) {
        choice.endpoint = facts.bind.plain().with_port(port);
        choice.reason = AdvertiseReason::Bound;
    } else {
        choice = for_wildcard(facts, port);
    }
    if (choice.reason == AdvertiseReason::OnlyLoopback) {
        choice.warning = "only a loopback address was found: advertising " +
                         choice.endpoint.to_string() +
                         ", which other hosts cannot reach (see --bind and --advertise)";
    } else if (const HostAddress::Kind kind = kind_of(facts, choice.endpoint);
               choice.reason == AdvertiseReason::Interface && kind != HostAddress::Kind::Stable) {
        choice.warning = "no stable address was found: advertising " + choice.endpoint.to_string() +
                         ", which is " + to_string(kind) + " (set --advertise or --interface)";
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
        (next.reason == choice_.reason && choice_.endpoint.is_loopback())) {
        return 1;
    }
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
        case AdvertiseReason::Joined:
            return "the local address of the first join";
        case AdvertiseReason::Restored:
            return "the address of the previous run";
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
