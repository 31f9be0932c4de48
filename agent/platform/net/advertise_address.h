// AdvertiseAddress chooses the address that this agent advertises, and keeps it up to date.
//
// It collects the host's interfaces and its routes to seeds and members, and applies the rules of
// route.h to them. It queries the kernel but sends no packets.
//
// Thread safety: call all methods on one thread.
#pragma once

#include <optional>
#include <vector>

#include "agent/platform/net/route.h"

namespace muster::net {

// A member other than this agent that has not left.
struct KnownMember {
    Endpoint endpoint;
    bool is_live = false;
};

class AdvertiseAddress {
public:
    // `bind` is the address that the socket is bound to, with its actual port.
    AdvertiseAddress(const Endpoint& bind, std::optional<Endpoint> configured,
                     bool prefer_ipv4 = false);

    // Makes the initial choice. Fails if --advertise is a wildcard address.
    Result<AdvertiseChoice> choose();
    // Chooses again, preferring the address that the previous run advertised. `seeds_pending` is
    // true if some seed is a name. REQUIRES: choose() succeeded.
    const AdvertiseChoice& restore(const Endpoint& previous, bool seeds_pending = false);
    // Call when all seeds are resolved. The next refresh() reconsiders a restored address.
    void on_seeds_resolved() { seeds_pending_ = false; }
    // Sets whether the previous run's address may be kept although the host does not have it yet.
    void set_may_await(bool may_await) { may_await_ = may_await; }
    bool is_awaited() const { return choice().reason == AdvertiseReason::Awaited; }
    // Returns false if the address is awaited, and a message would reach `peer` from a link-local
    // one. The peer would list this agent at an address where it cannot answer.
    bool may_contact(const Endpoint& peer) const;
    // Chooses again. Returns the new choice, or nullopt if the address stays the same.
    // `answered_at` is the local address of a connection on which a peer has just answered or
    // joined. REQUIRES: choose() succeeded.
    std::optional<AdvertiseChoice> refresh(const std::optional<Endpoint>& answered_at = {},
                                           TimePoint now = {});
    // See AdvertiseTracker::members_to_ask(). The result is as of the last refresh().
    const std::vector<Endpoint>& members_to_ask() const { return members_to_ask_; }
    // Returns true if the address is chosen automatically. Otherwise refresh() changes it only
    // to end a wait.
    bool is_automatic() const { return net::is_automatic(bind_, configured_); }

    // Call when the sockets have moved to another specific address. Chooses again.
    void set_bind(const Endpoint& bind);
    // Returns some known members on other hosts, or the seeds if there are none.
    const std::vector<Endpoint>& peers() const { return members_.empty() ? seeds_ : members_; }
    // Sets the seed addresses that are known so far.
    void set_seeds(std::vector<Endpoint> seeds);
    // Sets the known members, live ones first. Only the routes to the first few are looked up.
    void set_members(const std::vector<KnownMember>& members);
    // Records that a peer has sent a message, and so may know the advertised address.
    void record_contact() { has_contact_ = true; }
    bool has_contact() const { return has_contact_; }
    // Records a join between `peer` and this agent while it has no peers. `local` is the address
    // that the peer connected to, or unspecified if this agent connects. Returns true if the join
    // shows how other hosts reach this one. The caller should then call refresh().
    bool record_join(const Endpoint& peer, const Endpoint& local);

    // REQUIRES: choose() succeeded.
    const AdvertiseChoice& choice() const { return tracker_.choice(); }
    const Endpoint& bind() const { return bind_; }
    // Returns true if `endpoint` leads to this agent.
    bool is_self(const Endpoint& endpoint) const;
    // Returns the addresses of one seed that may lead to other agents. If the agent is bound to one
    // specific address, a host name may resolve to local addresses on which it does not listen
    // (127.0.1.1 from /etc/hosts, or another interface). These are excluded too.
    std::vector<Endpoint> exclude_self(const std::vector<Endpoint>& seed, bool is_name) const;
    // Returns a seed that equals the advertised address but is not a local address, or nullopt if
    // there is no such seed or if any seed is another agent. Such an address belongs to a NAT, or
    // to another host whose configuration was copied.
    std::optional<Endpoint> own_seed() const;

private:
    AdvertiseFacts facts() const;
    // Returns true if `endpoint` reaches this agent's socket. `own` lists the host's addresses.
    bool is_bound(const Endpoint& endpoint, const std::vector<Endpoint>& own) const;

    Endpoint bind_;
    std::optional<Endpoint> configured_;
    bool prefer_ipv4_;
    std::vector<Endpoint> seeds_;
    std::vector<Endpoint> members_;
    bool seeds_pending_ = false;
    bool may_await_ = false;
    bool has_contact_ = false;
    std::optional<Endpoint> remembered_;
    std::vector<Endpoint> joined_at_;
    AdvertiseTracker tracker_;
    std::vector<Endpoint> members_to_ask_;
};

}  // namespace muster::net
