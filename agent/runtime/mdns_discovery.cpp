#include "agent/runtime/mdns_discovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "agent/platform/net/interfaces.h"
#include "agent/platform/os/random.h"

namespace muster {

namespace {

constexpr std::size_t max_discovered_joins = 8;

}  // namespace

MdnsDiscovery::MdnsDiscovery(EventLoop& loop, const NodeDriver& driver, NoticeLog& notices,
                             const net::AdvertiseAddress& address, const std::string& cluster,
                             std::function<bool()> may_move)
    : loop_(loop),
      driver_(driver),
      notices_(notices),
      address_(address),
      may_move_(std::move(may_move)),
      service_(cluster, driver.node().name()),
      search_(Random(os::random_number())) {
    search_.restart(loop.now());
}

std::optional<std::vector<Endpoint>> MdnsDiscovery::tick(TimePoint now) {
    if (now < next_deadline())
        return std::nullopt;
    update_links(now);
    alive_ = std::max<std::size_t>(driver_.reachability().alive, 1);
    if (search_.take_query(now, alive_))
        send_queries(now);
    std::optional<std::vector<Endpoint>> peers = search_.take_report(now);
    if (peers) {
        is_silent_ = peers->empty();
        has_searched_ = has_searched_ || can_query_ || !is_silent_;
        select_peers(*peers);
    }
    return peers;
}

void MdnsDiscovery::update_links(TimePoint now) {
    std::vector<net::HostAddress> wanted =
        net::choose_mdns_links(net::host_addresses(), address_.bind(), address_.choice().endpoint);
    links_.remove_if([&](const net::MdnsLink& link) {
        return std::erase_if(wanted, [&](const auto& each) { return link.serves(each); }) == 0;
    });
    for (const net::HostAddress& link : wanted) {
        links_.emplace_back(loop_.io(), link, [this, link](BytesView datagram) {
            return on_datagram(link, datagram);
        });
        notices_.write({Notice::Level::Info, fmt::format("mDNS discovery uses {} ({})",
                                                         link.interface, link.ip.ip_text())});
        search_.restart(now);
    }
}

void MdnsDiscovery::send_queries(TimePoint now) {
    std::string error = "no suitable interface is up";
    const bool could_query = std::exchange(can_query_, false);
    for (net::MdnsLink& link : links_) {
        const Result<void> announced =
            link.announce(service_.announcement(offered_on(link.address())));
        const Result<void> queried = link.query(service_.query());
        can_query_ = can_query_ || queried;
        if (announced && queried)
            error.clear();
        else if (!error.empty())
            error = (queried ? announced : queried).error().text;
    }
    // Queries that were never sent must not count towards the conclusion that no peer exists.
    if (can_query_ && !could_query && !error_.empty())
        search_.restart(now);
    if (std::exchange(error_, error) != error && !error.empty())
        notices_.write({Notice::Level::Warning, "mDNS discovery will be retried: " + error});
}

Bytes MdnsDiscovery::on_datagram(const net::HostAddress& link, BytesView datagram) {
    if (const std::optional<dns::Query> query = service_.read_query(datagram)) {
        const bool is_limited = responses_.take(loop_.now()).has_value();
        return is_limited ? Bytes() : service_.response(*query, offered_on(link));
    }
    const std::optional<Endpoint> peer = service_.read_peer(datagram);
    if (peer && !is_own_offer(*peer) && (link.ip.is_loopback() || !peer->is_loopback()))
        search_.add_peer(loop_.now(), *peer, alive_);
    return {};
}

// Before its first join, an agent may advertise an address on the wrong network. It then offers its
// address on each interface, and the join decides.
Endpoint MdnsDiscovery::offered_on(const net::HostAddress& link) const {
    const Endpoint advertised = address_.choice().endpoint.plain();
    if (!may_move_())
        return advertised;
    const auto preferred = std::ranges::find_if(links_, [&](const auto& each) {
        return each.address().device() == link.device() &&
               each.address().ip.is_ipv4() == advertised.is_ipv4();
    });
    return (preferred == links_.end() ? link : preferred->address())
        .ip.with_port(advertised.port());
}

bool MdnsDiscovery::is_own_offer(const Endpoint& peer) const {
    const Endpoint advertised = address_.choice().endpoint.plain();
    const auto is_offered = [&](const net::MdnsLink& link) {
        return peer == link.address().ip.with_port(advertised.port());
    };
    return peer == advertised ||
           (address_.is_automatic() && std::ranges::any_of(links_, is_offered));
}

// Live members are joined only the first time, which announces this agent's own join.
void MdnsDiscovery::select_peers(std::vector<Endpoint>& peers) {
    if (!peers.empty() && std::exchange(has_found_, true)) {
        std::set<Endpoint> live;
        for (const MemberView& member : driver_.members()) {
            if (member.status == cluster::Status::Alive ||
                member.status == cluster::Status::Leaving) {
                live.insert(member.endpoint.plain());
            }
        }
        std::erase_if(peers, [&](const Endpoint& peer) { return live.contains(peer); });
    }
    peers.resize(std::min(peers.size(), max_discovered_joins));
    // The route to the first peer may decide the advertised address, so prefer the current one.
    std::ranges::stable_partition(peers, [this](const Endpoint& peer) {
        return net::source_toward(peer).value_or(Endpoint()).same_host(address_.choice().endpoint);
    });
}

std::string MdnsDiscovery::problem(bool alone) const {
    return error_.empty() && alone && is_silent_ ? "no other agent has responded" : error_;
}

}  // namespace muster
