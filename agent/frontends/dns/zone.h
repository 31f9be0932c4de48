// Zone formats a routing table as DNS records. It prepares the records of a service at the first
// query for it, so that further queries only have to shuffle and copy them. Pure.
//
// Thread safety: none, even for the const methods.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "agent/features/services/routing_table.h"

namespace muster::dns {

class Zone {
public:
    struct Target {
        Endpoint endpoint;  // in its shortest form
        std::uint16_t weight = 1;
    };
    // The records of one name. No list has duplicates.
    struct Records {
        std::vector<Target> targets;  // the instances that should get traffic; a member has none
        std::vector<Endpoint> ipv4;   // with port 0
        std::vector<Endpoint> ipv6;
    };

    explicit Zone(std::shared_ptr<const services::RoutingTable> table) : table_(std::move(table)) {}

    // Returns the records of "[TAG.]NAME.service" or "MEMBER.node" in lower case, or null if the
    // name does not exist. A name that is only the parent of others exists too, because NXDOMAIN
    // would tell resolvers that nothing exists below it (RFC 8020).
    const Records* find(BytesView name) const;
    // Returns true if records of this service may be missing only because the agent is starting.
    bool is_loading(BytesView service, bool by_tag) const;

private:
    void add_service(BytesView service) const;
    void add_tag_parents() const;
    void add_members() const;

    std::shared_ptr<const services::RoutingTable> table_;
    Records no_records_;

    // Names are spelled backwards, so that the names below a parent share a prefix.
    mutable std::map<Bytes, Records> names_;
    mutable std::set<Bytes, std::less<>> services_;       // those in `names_`
    mutable std::set<Bytes, std::less<>> awaiting_tags_;  // services
    mutable bool has_tag_parents_ = false;
    mutable bool has_members_ = false;
};

}  // namespace muster::dns
