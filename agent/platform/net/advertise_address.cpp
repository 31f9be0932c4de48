#include "agent/platform/net/advertise_address.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "agent/platform/net/interfaces.h"

namespace muster::net {

namespace {

// Each route lookup costs a few system calls on every refresh.
constexpr std::size_t max_seed_routes = 8;
constexpr std::size_t max_member_routes = 16;

bool same_address(const Endpoint& a, const Endpoint& b) {
    return a.plain().ip() == b.plain().ip();
}

std::vector<Endpoint> ips_of(const std::vector<HostAddress>& addresses) {
    std::vector<Endpoint> ips(addresses.size());
    std::ranges::transform(addresses, ips.begin(),
                           [](const HostAddress& address) { return address.ip; });
    return ips;
}

std::vector<Route> routes_to(const std::vector<Endpoint>& peers) {
    std::vector<Route> routes;
    for (const Endpoint& peer : peers)
        if (const std::optional<Endpoint> source = source_toward(peer))
            routes.push_back({peer, *source});
    return routes;
}

}  // namespace

AdvertiseAddress::AdvertiseAddress(const Endpoint& bind, std::optional<Endpoint> configured,
                                   bool prefer_ipv4)
    : bind_(bind), configured_(configured), prefer_ipv4_(prefer_ipv4) {}

AdvertiseFacts AdvertiseAddress::facts() const {
    AdvertiseFacts facts;
    facts.bind = bind_;
    facts.configured = configured_;
    facts.has_remote_seeds =
        std::ranges::any_of(seeds_, [](const Endpoint& seed) { return !seed.is_loopback(); });
    facts.remembered = remembered_;
    facts.may_await = may_await_;
    if (is_automatic() || may_await_)
        facts.own = host_addresses(may_await_ && remembered_ ? *remembered_ : choice().endpoint);
    if (!is_automatic())
        return facts;
    facts.prefer_ipv4 = prefer_ipv4_;
    facts.joined_at = joined_at_;
    facts.seeds_pending = seeds_pending_;
    const std::vector<Endpoint> own = ips_of(facts.own);
    std::vector<Endpoint> targets = seeds_;
    // The route to this agent itself does not show how peers reach it.
    std::erase_if(targets, [&](const Endpoint& target) { return is_bound(target, own); });
    if (targets.size() > max_seed_routes)
        targets.resize(max_seed_routes);
    facts.seed_routes = routes_to(targets);
    facts.member_routes = routes_to(members_);
    facts.has_members = !members_.empty();
    facts.has_contact = has_contact_;
    facts.current = choice().endpoint;
    facts.default_route_ipv4 = default_source_ipv4();
    facts.default_route_ipv6 = default_source_ipv6();
    return facts;
}

Result<AdvertiseChoice> AdvertiseAddress::choose() {
    const AdvertiseFacts current = facts();
    Result<AdvertiseChoice> choice = choose_advertise(current);
    if (choice)
        tracker_.reset(current, *choice);
    return choice;
}

const AdvertiseChoice& AdvertiseAddress::restore(const Endpoint& previous, bool seeds_pending) {
    remembered_ = previous;
    seeds_pending_ = seeds_pending;
    (void)choose();  // only the configuration can make it fail
    return choice();
}

std::optional<AdvertiseChoice> AdvertiseAddress::refresh(const std::optional<Endpoint>& answered_at,
                                                         TimePoint now) {
    if (!is_automatic()) {
        const bool ends_wait = is_awaited() && choose() && !is_awaited();
        return ends_wait ? std::optional(choice()) : std::nullopt;
    }
    AdvertiseFacts current = facts();
    current.now = now;
    current.answered_at = answered_at;
    const bool has_changed = tracker_.update(current);
    members_to_ask_ = tracker_.members_to_ask(current);
    return has_changed ? std::optional(choice()) : std::nullopt;
}

bool AdvertiseAddress::may_contact(const Endpoint& peer) const {
    if (!is_awaited())
        return true;
    const std::optional<Endpoint> source = bind_.is_wildcard() ? source_toward(peer) : bind_;
    return !source || !is_link_local(*source);
}

void AdvertiseAddress::set_bind(const Endpoint& bind) {
    bind_ = bind;
    (void)choose();  // only the configuration can make it fail
}

void AdvertiseAddress::set_seeds(std::vector<Endpoint> seeds) {
    seeds_ = std::move(seeds);
}

void AdvertiseAddress::set_members(const std::vector<KnownMember>& members) {
    members_.clear();
    const std::vector<Endpoint> own = own_addresses();
    bool has_live = false;
    for (const KnownMember& member : members) {
        if (members_.size() == max_member_routes || (has_live && !member.is_live))
            break;
        // A member on this host says nothing about the network.
        const auto is_local = [&](const Endpoint& ip) { return same_address(ip, member.endpoint); };
        if (member.endpoint.is_loopback() || std::ranges::any_of(own, is_local))
            continue;
        members_.push_back(member.endpoint.plain());
        has_live = member.is_live;
    }
}

bool AdvertiseAddress::record_join(const Endpoint& peer, const Endpoint& local) {
    if (!is_automatic())
        return false;
    // A peer on this host says nothing about the network.
    const std::optional<Endpoint> source = source_toward(peer);
    if (!source || peer.is_loopback() || find_address(host_addresses(), peer) != nullptr)
        return false;
    joined_at_ = {local, *source};
    return true;
}

bool AdvertiseAddress::is_self(const Endpoint& endpoint) const {
    return endpoint.plain() == choice().endpoint.plain() || is_bound(endpoint, own_addresses());
}

std::vector<Endpoint> AdvertiseAddress::exclude_self(const std::vector<Endpoint>& seed,
                                                     bool is_name) const {
    std::vector<Endpoint> others;
    std::ranges::copy_if(seed, std::back_inserter(others),
                         [this](const Endpoint& endpoint) { return !is_self(endpoint); });
    if (!is_name || bind_.is_wildcard() || bind_.is_loopback())
        return others;
    const bool is_local = others.size() < seed.size();
    const std::vector<Endpoint> own = is_local ? own_addresses() : std::vector<Endpoint>();
    std::erase_if(others, [&](const Endpoint& endpoint) {
        return endpoint.port() == bind_.port() &&
               (endpoint.is_loopback() || std::ranges::any_of(own, [&](const Endpoint& address) {
                    return same_address(address, endpoint);
                }));
    });
    return others;
}

std::optional<Endpoint> AdvertiseAddress::own_seed() const {
    const std::vector<Endpoint> own = own_addresses();
    std::optional<Endpoint> found;
    for (const Endpoint& seed : seeds_) {
        if (is_bound(seed, own))
            continue;
        if (seed.plain() != choice().endpoint.plain())
            return std::nullopt;
        found = seed.plain();
    }
    return found;
}

bool AdvertiseAddress::is_bound(const Endpoint& endpoint, const std::vector<Endpoint>& own) const {
    const Endpoint plain = endpoint.plain();
    if (!bind_.is_wildcard() || plain.port() != bind_.port())
        return plain == bind_.plain();
    return plain.is_loopback() || std::ranges::any_of(own, [&](const Endpoint& address) {
               return same_address(address, plain);
           });
}

}  // namespace muster::net
