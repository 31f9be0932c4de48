#include "agent/net/advertise_address.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "agent/net/interfaces.h"

namespace muster {

namespace {

// Each route lookup costs a few system calls on every refresh.
constexpr std::size_t max_seed_routes = 8;

bool same_address(const Endpoint& a, const Endpoint& b) {
    return a.plain().ip() == b.plain().ip();
}

}  // namespace

Advertised::Advertised(const Endpoint& bind, std::optional<Endpoint> configured)
    : bind_(bind), configured_(configured) {}

net::AdvertiseFacts Advertised::facts() const {
    net::AdvertiseFacts facts;
    facts.bind = bind_;
    facts.configured = configured_;
    facts.seeds_elsewhere = std::any_of(seeds_.begin(), seeds_.end(),
                                        [](const Endpoint& seed) { return !seed.is_loopback(); });
    if (!follows())
        return facts;
    facts.own = net::own_addresses();
    std::vector<Endpoint> targets = seeds_;
    if (first_answer_)
        targets.insert(targets.begin(), *first_answer_);
    // The route to this agent itself does not show how peers reach it.
    std::erase_if(targets, [&](const Endpoint& target) { return is_bound(target, facts.own); });
    if (targets.size() > max_seed_routes)
        targets.resize(max_seed_routes);
    for (const Endpoint& target : targets) {
        if (const std::optional<Endpoint> source = net::source_toward(target))
            facts.toward_seeds.push_back(*source);
    }
    if (!first_answer_)
        facts.told = choice().endpoint;
    facts.default_route_ipv4 = net::default_source_ipv4();
    facts.default_route_ipv6 = net::default_source_ipv6();
    return facts;
}

Result<net::AdvertiseChoice> Advertised::choose() {
    Result<net::AdvertiseChoice> choice = net::choose_advertise(facts());
    if (choice)
        told_.move(*choice);
    return choice;
}

const net::AdvertiseChoice& Advertised::recall(const Endpoint& before) {
    const bool is_ours = follows() && !before.is_loopback() &&
                         (!bind_.is_ipv4() || before.plain().is_ipv4()) &&
                         is_bound(before, net::own_addresses());
    if (is_ours && choice().reason > net::AdvertiseReason::Remembered)
        told_.move({before.mapped(), net::AdvertiseReason::Remembered, {}});
    return choice();
}

void Advertised::know_all_seeds() {
    settled_ = settled_ && choice().reason != net::AdvertiseReason::Remembered;
}

std::optional<net::AdvertiseChoice> Advertised::look_again() {
    const net::AdvertiseFacts now = facts();
    const Result<net::AdvertiseChoice> next = net::choose_advertise(now);
    const bool settled = std::exchange(settled_, true);
    if (!next)
        return std::nullopt;
    if (settled)
        return told_.look(*next, now.own) ? std::optional(choice()) : std::nullopt;
    if (next->endpoint == choice().endpoint)
        return std::nullopt;
    told_.move(*next);
    return choice();
}

void Advertised::set_seeds(std::vector<Endpoint> seeds) {
    seeds_ = std::move(seeds);
}

bool Advertised::answered(const Endpoint& peer) {
    if (first_answer_ || !follows() ||
        std::find(seeds_.begin(), seeds_.end(), peer.plain()) == seeds_.end())
        return false;
    first_answer_ = peer.plain();
    settled_ = false;
    return true;
}

bool Advertised::is_self(const Endpoint& endpoint) const {
    return endpoint.plain() == choice().endpoint.plain() ||
           is_bound(endpoint, net::own_addresses());
}

std::vector<Endpoint> Advertised::others_behind(const std::vector<Endpoint>& seed,
                                                bool is_name) const {
    std::vector<Endpoint> others;
    std::copy_if(seed.begin(), seed.end(), std::back_inserter(others),
                 [this](const Endpoint& endpoint) { return !is_self(endpoint); });
    if (!is_name || bind_.is_wildcard() || bind_.is_loopback())
        return others;
    const bool is_ours = others.size() < seed.size();
    const std::vector<Endpoint> own = is_ours ? net::own_addresses() : std::vector<Endpoint>();
    std::erase_if(others, [&](const Endpoint& endpoint) {
        return endpoint.port() == bind_.port() &&
               (endpoint.is_loopback() ||
                std::any_of(own.begin(), own.end(), [&](const Endpoint& address) {
                    return same_address(address, endpoint);
                }));
    });
    return others;
}

std::optional<Endpoint> Advertised::own_seed() const {
    const std::vector<Endpoint> own = net::own_addresses();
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

bool Advertised::is_bound(const Endpoint& endpoint, const std::vector<Endpoint>& own) const {
    const Endpoint plain = endpoint.plain();
    if (!bind_.is_wildcard() || plain.port() != bind_.port())
        return plain == bind_.plain();
    return plain.is_loopback() || std::any_of(own.begin(), own.end(), [&](const Endpoint& address) {
               return same_address(address, plain);
           });
}

}  // namespace muster
