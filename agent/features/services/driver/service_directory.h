// ServiceDirectory keeps what this node knows of each member's service section and health bits
// (agent/features/services/published.h), and times the wait for sections after a start. Pure.
#pragma once

#include <chrono>
#include <map>
#include <memory>

#include "agent/features/data/driver/data_driver.h"
#include "agent/features/services/published.h"
#include "agent/features/services/routing_view.h"

namespace muster {

class ServiceDirectory final : public Feature {
public:
    static constexpr Duration loading_time = std::chrono::seconds(10);

    // REQUIRES: the node polls `documents` first.
    ServiceDirectory(const Core& core, const DataDriver& documents)
        : documents_(documents), cluster_(core.cluster), joins_(core.joins) {}

    void poll(TimePoint now, const std::vector<Bytes>& touched, Effects& effects) override;
    TimePoint next_deadline() const override;
    void describe(MemberView& member) const override { member.published = find(member.name); }

    // Returns true until loading_time after the node has joined.
    bool is_loading() const { return is_loading_; }

private:
    std::shared_ptr<const services::Published> find(BytesView member) const;
    void remember_instances(const MemberEvent& update);
    bool has_section(BytesView member) const;
    void update(const Bytes& member);

    const DataDriver& documents_;
    cluster::Cluster& cluster_;
    const JoinCoordinator& joins_;
    std::map<Bytes, std::shared_ptr<const services::Published>, std::less<>> members_;
    TimePoint loading_until_ = never;
    bool is_loading_ = true;
};

// These give the input of services::RoutingView.
services::Host host_of(const MemberView& view);
std::vector<services::Host> hosts_of(const Node& node);
services::MembershipState membership_state(const Node& node);

}  // namespace muster
