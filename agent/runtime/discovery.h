// Discovery resolves the configured seeds and keeps the advertised address current. The two belong
// together because the route to the seeds decides which address is advertised.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agent/log/log.h"
#include "agent/net/advertise_address.h"
#include "agent/net/resolver.h"
#include "agent/runtime/address_watch.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/node_driver.h"
#include "agent/runtime/notice_log.h"

namespace muster {

class Discovery {
public:
    Discovery(EventLoop& loop, NodeDriver& driver, Log& log, NoticeLog& notices,
              std::vector<std::string> seeds);

    // Checks the seeds and chooses the address to advertise. Call once, before any other method.
    std::optional<Error> open(const Endpoint& bound, const std::optional<Endpoint>& advertise);
    // If any seed is a name, keeps the previous run's address until the names are resolved.
    void restore_address(const Endpoint& previous);
    // Starts checking the host's addresses periodically, if the advertised one can change.
    void start(TimePoint now);

    void tick(TimePoint now);
    TimePoint next_deadline() const {
        return std::min(next_address_check_, watch_.next_deadline());
    }

    // Resolves the configured seeds and passes the result to the node.
    void resolve_seeds();
    // Resolves the seeds of a join request.
    void resolve(const std::vector<std::string>& seeds,
                 std::function<void(std::vector<net::Resolved>)> done);
    void on_peer_reached(const Endpoint& peer);

    const net::AdvertiseAddress& address() const { return *address_; }
    // Returns whether there is no peer to join: there are no seeds, or all of them are this agent.
    bool has_no_peers() const { return seeds_.empty() || all_seeds_are_self_; }
    // Returns "SEED: ERROR" for each seed whose last lookup failed.
    const std::vector<std::string>& unresolved_seeds() const { return unresolved_seeds_; }
    // Returns "ADDRESS: ERROR" for each seed that did not respond. Unless this agent is `alone`,
    // addresses of known members are left out, because their failure is reported elsewhere.
    std::vector<std::string> silent_seeds(bool alone) const;

private:
    void on_seeds_resolved(const std::vector<net::Resolved>& seeds);
    void check_address();
    bool address_would_change() const;

    EventLoop& loop_;
    NodeDriver& driver_;
    Log& log_;
    NoticeLog& notices_;
    const std::vector<std::string> seeds_;

    std::optional<net::Resolver> resolver_;
    std::optional<net::AdvertiseAddress> address_;
    TimePoint next_address_check_ = never;
    AddressWatch watch_{loop_};
    bool resolving_ = false;
    bool all_seeds_are_self_ = false;
    std::vector<net::Resolved> resolved_seeds_;
    std::vector<std::string> unresolved_seeds_;
};

}  // namespace muster
