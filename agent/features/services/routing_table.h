// RoutingTable is one result of RoutingView. It is immutable, so threads may share it. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "agent/features/services/catalog.h"

namespace muster::services {

struct RoutingTable {
    struct Member {
        Bytes name;
        Endpoint endpoint;
        Bytes tags;  // encoded
        cluster::Status status = cluster::Status::Alive;
        bool held_out = false;
        bool self = false;

        bool operator==(const Member&) const = default;
    };

    std::uint64_t index = 0;  // of the member list
    std::shared_ptr<const Catalog> catalog = std::make_shared<const Catalog>();
    std::vector<Member> members = {};  // see RoutingConfig::lists_members
    std::vector<Bytes> doubted = {};   // sorted; see Host::doubted

    // False while the agent does not know the cluster's services. No lookup is answered then.
    bool has_joined = true;
    // True while the agent expects some member's section. Lookups that need it must wait.
    bool is_loading = false;
    // Why a client that replaces its whole list must wait even without `is_loading`, or empty.
    std::string wait_reason = {};
};

}  // namespace muster::services
