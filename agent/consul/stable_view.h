// StableView decides which instances Consul's clients see, so that a fault of this agent does not
// make a proxy drop healthy backends (docs/consul.md, "Restarts and partitions").
//
// Clients keep their last list after an error, so a starting agent shows nothing until its view is
// complete. After that, it keeps the instances that it loses through its own isolation. Pure.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>

#include "agent/api/protocol/isolation_guard.h"

namespace muster::consul {

class StableView {
public:
    using Instances = std::vector<api::InstanceInfo>;

    // The time after a start in which checks run and processes attach again.
    static constexpr Duration settle_time = std::chrono::seconds(3);
    // The longest wait for unknown peers to make contact, and then for their data.
    static constexpr Duration peer_time = std::chrono::seconds(10);
    // The longest wait for remembered backends while this host has a healthy instance to offer.
    static constexpr Duration survivor_time = std::chrono::minutes(1);
    // A service's last instances stay for this long after their members begin to leave.
    static constexpr Duration leave_time = std::chrono::seconds(10);

    explicit StableView(TimePoint started_at) : started_at_(started_at) {}

    // Returns false if update() does not read `contact.connectivity` for this list.
    bool needs_connectivity(const api::ServicesReply& all) const {
        return guard_.needs_contact(all.instances);
    }
    // Takes the agent's unfiltered list. Returns why it cannot be shown yet. After the first
    // success, it never fails.
    Result<void> update(TimePoint now, api::ServicesReply all, const api::PeerContact& contact);
    const Instances& instances() const { return shown_; }
    // Returns true if the result can change with time alone.
    bool keeps_instances() const { return guard_.kept_members() > 0 || !departures_.empty(); }

private:
    struct Departure {
        TimePoint at;
        Instances instances = {};  // those that were healthy
    };

    Result<void> check_complete(TimePoint now, const api::ServicesReply& all, bool has_peer);
    Instances with_descriptions(Instances listed) const;
    // Returns the instances of the members that left within leave_time.
    Instances track_departures(TimePoint now, const std::set<BytesView>& departed, bool may_expire);

    TimePoint started_at_;
    std::optional<TimePoint> first_peer_at_;
    bool is_complete_ = false;
    api::IsolationGuard guard_;
    std::map<Bytes, Departure> departures_;  // by member
    Instances shown_;                        // sorted like the agent's list
};

}  // namespace muster::consul
