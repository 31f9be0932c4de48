// ServiceDirectory keeps what this node knows of each member's service section and health bits
// (agent/features/services/published.h), and times the wait for sections after a start. Pure.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>

#include "agent/core/node/data_driver.h"
#include "agent/features/services/published.h"

namespace muster {

class ServiceDirectory {
public:
    static constexpr Duration loading_time = std::chrono::seconds(10);

    ServiceDirectory(const DataDriver& documents, cluster::Cluster& cluster)
        : documents_(documents), cluster_(cluster) {}

    // Call at the end of every input, after DataDriver::poll(). `touched` has the changed members.
    void poll(TimePoint now, bool has_joined, const std::vector<Bytes>& touched,
              const Effects& effects);
    TimePoint next_deadline() const;

    // Returns null if the member announces no service section.
    std::shared_ptr<const services::Published> find(BytesView member) const;
    // Returns true until loading_time after the node has joined.
    bool is_loading() const { return is_loading_; }

private:
    void remember_instances(const MemberEvent& update);
    bool has_section(BytesView member) const;
    void update(const Bytes& member);

    const DataDriver& documents_;
    cluster::Cluster& cluster_;
    std::map<Bytes, std::shared_ptr<const services::Published>, std::less<>> members_;
    TimePoint loading_until_ = never;
    bool is_loading_ = true;
};

}  // namespace muster
