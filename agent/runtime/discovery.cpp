#include "agent/runtime/discovery.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "agent/net/seed.h"

namespace muster {

namespace {

constexpr Duration address_check_interval = std::chrono::seconds(10);

bool is_ip_address(const std::string& seed) {
    const Result<net::Seed> parsed = net::parse_seed(seed, /*default_port=*/1);
    return parsed && parsed->literal;
}

}  // namespace

Discovery::Discovery(EventLoop& loop, NodeDriver& driver, Log& log, NoticeLog& notices,
                     std::vector<std::string> seeds)
    : loop_(loop), driver_(driver), log_(log), notices_(notices), seeds_(std::move(seeds)) {}

std::optional<Error> Discovery::open(const Endpoint& bound,
                                     const std::optional<Endpoint>& advertise) {
    address_.emplace(bound, advertise);
    // Seeds that are IP addresses show the route before any name server has responded.
    std::vector<Endpoint> literals;
    for (const std::string& seed : seeds_) {
        const Result<net::Seed> parsed = net::parse_seed(seed, bound.port());
        if (!parsed)
            return parsed.error();
        if (parsed->literal)
            literals.push_back(parsed->literal->plain());
    }
    address_->set_seeds(std::move(literals));
    if (const Result<net::AdvertiseChoice> choice = address_->choose(); !choice)
        return choice.error();
    const bool dual_stack = !bound.is_ipv4() && bound.is_wildcard();
    resolver_.emplace(loop_.io(),
                      net::AddressFamilies{bound.is_ipv4() || dual_stack, !bound.is_ipv4()},
                      bound.port());
    return std::nullopt;
}

void Discovery::restore_address(const Endpoint& previous) {
    if (!std::all_of(seeds_.begin(), seeds_.end(), is_ip_address))
        address_->restore(previous);
}

void Discovery::start(TimePoint now) {
    if (!address_->is_automatic())
        return;
    next_address_check_ = now + address_check_interval;
    watch_.start();
}

void Discovery::tick(TimePoint now) {
    if ((watch_.take_due(now) && address_would_change()) || now >= next_address_check_)
        check_address();
}

// Refreshes a copy, because AdvertiseAddress measures its waiting times in refreshes.
bool Discovery::address_would_change() const {
    return net::AdvertiseAddress(*address_).refresh().has_value();
}

void Discovery::resolve_seeds() {
    // A name server may hang. An agent that is alone tries the IP addresses without waiting for it.
    std::vector<std::string> literals;
    std::copy_if(seeds_.begin(), seeds_.end(), std::back_inserter(literals), is_ip_address);
    if (driver_.reachability().alive <= 1 && !literals.empty() && literals.size() < seeds_.size())
        resolver_->resolve(literals, [this](const auto& seeds) { on_seeds_resolved(seeds); });
    if (resolving_)
        return;
    resolving_ = true;
    resolver_->resolve(seeds_, [this](const std::vector<net::Resolved>& seeds) {
        resolving_ = false;
        on_seeds_resolved(seeds);
    });
}

void Discovery::resolve(const std::vector<std::string>& seeds,
                        std::function<void(std::vector<net::Resolved>)> done) {
    resolver_->resolve(seeds, std::move(done));
}

void Discovery::on_seeds_resolved(const std::vector<net::Resolved>& seeds) {
    std::vector<Endpoint> endpoints;
    resolved_seeds_ = seeds;
    unresolved_seeds_.clear();
    for (const net::Resolved& seed : seeds) {
        if (!seed.error.empty()) {
            unresolved_seeds_.push_back(seed.seed + ": " + seed.error);
            notices_.write({Notice::Level::Warning, "seed " + unresolved_seeds_.back()});
        }
        endpoints.insert(endpoints.end(), seed.endpoints.begin(), seed.endpoints.end());
    }
    const bool all_resolved = unresolved_seeds_.empty() && seeds.size() == seeds_.size();
    address_->set_seeds(endpoints);
    if (all_resolved)
        address_->on_seeds_resolved();
    check_address();
    std::vector<Endpoint> peers;
    for (const net::Resolved& seed : seeds) {
        const std::vector<Endpoint> others =
            address_->exclude_self(seed.endpoints, /*is_name=*/!is_ip_address(seed.seed));
        peers.insert(peers.end(), others.begin(), others.end());
    }
    all_seeds_are_self_ = all_resolved && !endpoints.empty() && peers.empty();
    driver_.seeds_resolved(peers, !all_resolved);
}

void Discovery::on_peer_reached(const Endpoint& peer) {
    if (address_->record_response(peer))
        check_address();
}

void Discovery::check_address() {
    if (!address_->is_automatic())
        return;
    next_address_check_ = loop_.now() + address_check_interval;
    const Endpoint before = address_->choice().endpoint;
    const std::optional<net::AdvertiseChoice> choice = address_->refresh();
    if (!choice)
        return;
    log_.warn("advertised address changed from " + before.plain().to_string() + " to " +
              choice->endpoint.plain().to_string() + " (" + net::to_string(choice->reason) + ")");
    if (!choice->warning.empty())
        log_.warn(choice->warning);
    driver_.set_advertise(choice->endpoint);
}

std::vector<std::string> Discovery::silent_seeds(bool alone) const {
    const auto& failures = driver_.node().unreachable_seeds();
    const auto responds = [&](const Endpoint& endpoint) {
        return !address_->is_self(endpoint) &&
               std::none_of(failures.begin(), failures.end(),
                            [&](const RequestDone::Failure& each) {
                                return each.peer.plain() == endpoint.plain();
                            });
    };
    // If a name has several addresses, one that responds is enough.
    std::vector<Endpoint> ignored;
    for (const net::Resolved& seed : resolved_seeds_) {
        if (std::any_of(seed.endpoints.begin(), seed.endpoints.end(), responds))
            ignored.insert(ignored.end(), seed.endpoints.begin(), seed.endpoints.end());
    }
    if (!alone && !failures.empty()) {
        for (const MemberView& member : driver_.members())
            ignored.push_back(member.endpoint);
    }
    std::vector<std::string> silent;
    for (const RequestDone::Failure& seed : failures) {
        if (std::none_of(ignored.begin(), ignored.end(), [&](const Endpoint& endpoint) {
                return endpoint.plain() == seed.peer.plain();
            }))
            silent.push_back(seed.peer.to_string() + ": " + seed.error);
    }
    return silent;
}

}  // namespace muster
