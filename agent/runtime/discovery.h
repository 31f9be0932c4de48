// Discovery resolves the configured seeds and keeps the advertised address current. The two belong
// together because the routes to seeds and members decide which address is advertised. Agents
// that mDNS finds, and those that `join_command` or the identity list, are joined like seeds.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/platform/log/log.h"
#include "agent/platform/net/advertise_address.h"
#include "agent/platform/net/interface_binding.h"
#include "agent/platform/net/resolver.h"
#include "agent/runtime/address_watch.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/join_command.h"
#include "agent/runtime/mdns_discovery.h"
#include "agent/runtime/node_driver.h"
#include "agent/runtime/notice_log.h"

namespace muster {

class Discovery {
public:
    struct Seeds {
        std::vector<std::string> configured;
        std::vector<std::string> command;  // empty if there is none
        std::vector<Endpoint> of_identity;
    };
    Discovery(EventLoop& loop, NodeDriver& driver, Log& log, NoticeLog& notices, Seeds seeds);

    // Checks the seeds and chooses the address to advertise. Call once, before any other method.
    Result<void> open(const Endpoint& bound, const std::optional<Endpoint>& advertise,
                      bool prefer_ipv4);
    // Makes the agent move to a new or better address of its interface, if one appears. `rebind`
    // moves the sockets. Call before restore_address() and start().
    using Rebind = std::function<Result<void>(const Endpoint&)>;
    void follow_interface(const net::InterfaceBinding& interface, Rebind rebind);
    // Chooses the address again, from the previous run's address and members.
    void restore_address(const Snapshot& snapshot);
    // Starts checking the host's addresses periodically, if the advertised one can change. Starts
    // mDNS unless `mdns_name` is empty.
    void start(TimePoint now, const std::string& mdns_name);

    struct Ping {
        Bytes name;
        Endpoint endpoint;
    };
    // Returns the members to ping over TCP, to find out whether they answer on another interface.
    std::vector<Ping> tick(TimePoint now);
    TimePoint next_deadline() const {
        return std::min({next_address_check_, partial_join_at_, watch_.next_deadline(),
                         mdns_ ? mdns_->next_deadline() : never,
                         command_ ? command_->next_deadline() : never});
    }

    // Resolves the configured seeds and passes the result to the node. Seeds are independent: one
    // whose lookup hangs delays neither the join of the others nor their next lookup.
    void resolve_seeds();
    // Resolves the seeds of a join request.
    void resolve(const std::vector<std::string>& seeds,
                 std::function<void(std::vector<net::Resolved>)> done);
    // Call when a datagram or a request arrives from a peer, before the node handles it.
    void on_message();
    // Call when a peer has responded or joined on a stream, after the node has handled the message.
    // `local` is this host's address on that stream.
    void on_answer(const Endpoint& local);
    // Call when a peer's join arrives at the address `local`, before the node handles it.
    void on_joined_by(const Endpoint& peer, const Endpoint& local);

    const net::AdvertiseAddress& address() const { return *address_; }
    // Returns the interface from which the bind address was chosen, or an empty string.
    const std::string& interface_name() const { return interface_name_; }
    // Returns "SEED: ERROR" for each seed whose last lookup failed.
    const std::vector<std::string>& unresolved_seeds() const { return unresolved_seeds_; }
    // Returns "ADDRESS: ERROR" for each seed that did not respond. Unless this agent is `alone`,
    // addresses of known members are left out, because their failure is reported elsewhere.
    std::vector<std::string> silent_seeds(bool alone) const;
    // Returns true if the advertised address has changed within the last minute, or is about to.
    bool has_just_moved() const;
    // Returns "ADDRESS: ERROR" and its code for each seed that is in another cluster.
    std::vector<Error> declined_seeds() const;
    // Returns why the last run of `join_command` failed, or an empty string.
    const std::string& command_error() const { return command_error_; }
    // See MdnsDiscovery::problem().
    std::string mdns_problem(bool alone) const { return mdns_ ? mdns_->problem(alone) : ""; }

private:
    void on_seed_resolved(std::size_t position, net::Resolved seed, bool finished);
    void on_command_done(const Result<JoinCommand::Output>& output);
    void on_discovered(std::vector<Endpoint> peers);
    void join_seeds();
    // Returns true if this agent knows no other member that has not left, or still waits for the
    // network. A change of its address then disturbs nobody.
    bool is_unknown_to_others() const;
    // Returns true if every peer is suspected or has failed. They may list this agent as failed,
    // and its first contact with one would bring it back at the address that it advertises then.
    bool is_cut_off() const;
    bool may_change_address() const { return address_->is_automatic() || interface_; }
    void check_address(const std::optional<Endpoint>& answered_at = {});
    void check_interface();
    void announce_address(const Endpoint& before);
    std::vector<Ping> next_pings();

    EventLoop& loop_;
    NodeDriver& driver_;
    Log& log_;
    NoticeLog& notices_;
    const std::vector<std::string> seeds_;
    const std::vector<Endpoint> identity_seeds_;
    std::optional<JoinCommand> command_;
    std::string command_error_;
    std::vector<Endpoint> command_seeds_;  // from its last successful run
    bool awaits_command_ = false;
    bool has_command_failed_ = false;  // a skipped word is only reported

    std::optional<net::Resolver> resolver_;
    std::optional<net::AdvertiseAddress> address_;
    std::string interface_name_;
    std::optional<net::InterfaceBinding> interface_;  // set if the sockets may move
    Rebind rebind_;
    TimePoint next_address_check_ = never;
    TimePoint network_wait_ends_{};
    TimePoint moved_at_ = TimePoint::min();
    AddressWatch watch_{loop_, [this] { return address_->is_awaited() || is_cut_off(); }};
    Endpoint last_answered_at_;
    TimePoint last_answer_check_;
    std::size_t pings_sent_ = 0;
    std::set<std::size_t> resolving_;  // the positions of the seeds that are being looked up
    bool join_due_ = false;            // the node is waiting for the seeds, or some are new to it
    TimePoint partial_join_at_ = never;
    std::vector<net::Resolved> resolved_seeds_;  // the latest result for each seed
    std::vector<std::string> unresolved_seeds_;
    std::optional<MdnsDiscovery> mdns_;
    std::vector<Endpoint> discovered_;  // the result of the last mDNS search
    bool awaits_mdns_ = false;  // the node has not been given the result of a complete search
};

}  // namespace muster
