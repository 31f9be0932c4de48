// Catalog holds members and instances in Consul's terms, with the indexes for blocking queries.
//
// Every change raises the index of each answer that it affects. A service has an index of its own,
// so a change wakes only that service's watchers. Indexes are at least the view's, which starts at
// the wall time, so they also rise across restarts. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "agent/api/protocol/members.h"
#include "agent/api/protocol/services.h"
#include "agent/consul/query.h"

namespace muster::consul {

struct Node {
    Bytes name = {};
    Bytes address = {};
    format::TextMap meta = {};
    Bytes failure = {};  // why its serfHealth check is critical; empty if it passes
    bool drained = false;

    static Node of(const api::MemberInfo& member);
    bool operator==(const Node&) const = default;
};

struct Instance {
    Bytes node = {};
    Bytes id = {};
    Bytes service = {};
    std::vector<Bytes> tags = {};
    format::TextMap meta = {};
    Bytes address = {};
    std::uint64_t port = 0;
    std::uint64_t weight = 0;
    Bytes failure = {};  // why its check is critical; empty if it passes

    static Instance of(const api::InstanceInfo& info);
    bool operator==(const Instance&) const = default;
};

struct Indexes {
    std::uint64_t created = 0;
    std::uint64_t modified = 0;
};

template <class T>
struct Indexed {
    T value = {};
    Indexes indexes = {};
};

class Catalog {
public:
    using Nodes = std::map<Bytes, Indexed<Node>>;
    // By node and ID. Each instance's node is in nodes().
    using Instances = std::map<std::pair<Bytes, Bytes>, Indexed<Instance>>;
    struct Service {
        Instances instances = {};  // empty if the service has vanished
        std::uint64_t index = 0;
    };
    using Services = std::map<Bytes, Service>;  // by name in lower case

    // Vanished services keep their index until there are more than this many.
    static constexpr std::size_t max_vanished_services = 1024;

    void update(std::uint64_t view_index, const std::vector<api::MemberInfo>& members,
                const std::vector<api::InstanceInfo>& instances);

    // Returns the index of the last change, or 0 before the first update.
    std::uint64_t index() const { return index_; }
    // Returns the index of the answer to `selection`.
    std::uint64_t index(const Selection& selection) const;
    const Nodes& nodes() const { return nodes_; }
    const Services& services() const { return services_; }
    // Looks a service up in any letter case. An unknown one has no instances.
    const Service& service(BytesView name) const;

private:
    // Returns true if any service changed. REQUIRES: nodes_ is up to date.
    bool update_services(std::uint64_t next, const std::vector<api::InstanceInfo>& instances);

    std::uint64_t index_ = 0;
    Nodes nodes_;
    Services services_;
    Service unknown_;
};

}  // namespace muster::consul
