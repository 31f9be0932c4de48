// Catalog presents the routing table in Consul's terms, with the indexes for blocking queries.
//
// Every change raises the index of each answer that it affects. A service has an index of its own,
// so a change wakes only that service's watchers. Indexes are at least the view's, which starts at
// the wall time, so they also rise across restarts.
//
// It stores only a hash and the indexes of each instance, and an update reads only the services
// that have changed. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "agent/features/services/routing_table.h"
#include "agent/frontends/api/protocol/services.h"
#include "agent/frontends/consul/query.h"

namespace muster::consul {

struct Node {
    Bytes name = {};
    Bytes address = {};
    format::TextMap meta = {};
    Bytes failure = {};  // why its serfHealth check is critical; empty if it passes
    bool drained = false;

    static Node of(const services::RoutingTable::Member& member);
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
    services::Tier tier = services::Tier::Preferred;
    bool in_maintenance = false;

    static Instance of(const api::InstanceInfo& info);
    // Updates `failure`, given the best tier among the instances that match a query.
    void apply_tier(services::Tier best);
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
    using NodeFilter = std::function<bool(const Node&)>;

    // Vanished services keep their index until there are more than this many.
    static constexpr std::size_t max_vanished_services = 1024;

    void update(std::shared_ptr<const services::RoutingTable> table);

    // Returns the index of the last change, or 0 before the first update.
    std::uint64_t index() const { return index_; }
    // Returns the index of the answer to `selection`.
    std::uint64_t index(const Selection& selection) const;
    // Returns true if the answer to `selection` needs a section that the agent still expects.
    bool is_loading(const Selection& selection) const;
    const Nodes& nodes() const { return nodes_; }
    // Returns muster's names of the services that have instances.
    std::vector<BytesView> services() const;
    // Returns the instances of a service, given by muster's name, on the nodes that pass `filter`.
    // It omits those whose description has not arrived, because their tags may disable them.
    std::vector<Indexed<Instance>> instances(BytesView service, const NodeFilter& filter) const;

private:
    struct Entry {
        std::uint64_t key = 0;  // a hash of the member and the ID
        std::uint64_t fingerprint = 0;
        Indexes indexes = {};
    };
    struct Service {
        std::vector<Entry> entries = {};  // sorted by key; empty if the service has vanished
        // The members whose instance is in use, or listed after a leave, although they are not
        // alive.
        std::vector<Bytes> kept_members = {};
        std::uint64_t index = 0;

        const Entry* find(std::uint64_t key) const;
    };
    // What a node was made from.
    using NodeSource = std::pair<services::RoutingTable::Member, bool>;

    std::uint64_t key_of(services::Catalog::Ref ref) const;
    // These return true if anything has changed.
    bool update_service(const Bytes& name, std::uint64_t next);
    bool update_nodes(std::uint64_t next);
    bool update_node(const NodeSource& source, std::uint64_t next);
    void forget_vanished_services(std::uint64_t next);

    std::shared_ptr<const services::RoutingTable> table_ =
        std::make_shared<const services::RoutingTable>();
    std::uint64_t index_ = 0;
    Nodes nodes_;
    std::map<Bytes, NodeSource> sources_;             // has the same keys as `nodes_`
    std::map<Bytes, Service, std::less<>> services_;  // by muster's name
    std::uint64_t unknown_index_ = 0;                 // of all other services
};

}  // namespace muster::consul
