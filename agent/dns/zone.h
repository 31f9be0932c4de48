// Zone holds the records of all services and members, prepared once per view so that a query only
// has to shuffle and copy them. It is immutable. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"

namespace muster::dns {

class Zone {
public:
    struct Instance {
        BytesView service;
        Endpoint endpoint;
        std::uint16_t weight = 1;
        bool healthy = true;
        bool suspect = false;
        std::span<const Bytes> tags = {};
        bool awaits_tags = false;  // the agent has just started, and has yet to fetch them
    };
    struct Member {
        BytesView name;
        Endpoint address;
    };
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

    // The lists may be in any order, and the zone keeps no reference to them. `awaits_instances`
    // means that the agent has just started, and has yet to fetch some member's extra instances.
    explicit Zone(std::span<const Instance> instances, std::span<const Member> members = {},
                  bool awaits_instances = false);

    // Returns the records of "[TAG.]NAME.service" or "MEMBER.node" in lower case, or null if the
    // name does not exist. A name that is only the parent of others exists too, because NXDOMAIN
    // would tell resolvers that nothing exists below it (RFC 8020).
    const Records* find(BytesView name) const;
    // Returns true if records of this service may be missing only because the agent is starting.
    bool is_loading(BytesView service, bool by_tag) const;

private:
    // Names are spelled backwards, so that the names below a parent share a prefix.
    std::map<Bytes, Records> names_;
    Records no_records_;
    std::set<Bytes, std::less<>> awaiting_tags_;  // services
    bool awaits_instances_;
};

}  // namespace muster::dns
