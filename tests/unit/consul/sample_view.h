// An agent's members and instances, for the tests of the Consul API.
#pragma once

#include <vector>

#include "agent/api/protocol/members.h"
#include "agent/api/protocol/services.h"

namespace muster::consul {

// The members a, b and c, of which a is this agent. a and b offer web, and b also offers db.
struct SampleView {
    static api::MemberInfo member(const char* name) {
        return {.name = name,
                .endpoint = instance("web", name).endpoint(),
                .status = "alive",
                .self = Bytes(name) == "a"};
    }
    static api::InstanceInfo instance(const Bytes& service, const char* host) {
        return {.service = service,
                .member = host,
                .addr = "10.0.0.1",
                .port = 80,
                .weight = 1,
                .healthy = true};
    }

    // Sets a member's status, and the health of its instances to match.
    void set_status(BytesView name, const Bytes& status) {
        for (api::MemberInfo& each : members)
            if (each.name == name)
                each.status = status;
        std::erase_if(instances,
                      [&](const auto& each) { return each.member == name && status == "left"; });
        for (api::InstanceInfo& each : instances) {
            if (each.member == name) {
                each.healthy = status == "alive";
                each.reason = each.healthy ? "" : status;
            }
        }
    }

    std::vector<api::MemberInfo> members{member("a"), member("b"), member("c")};
    std::vector<api::InstanceInfo> instances{instance("db", "b"), instance("web", "a"),
                                             instance("web", "b")};
};

}  // namespace muster::consul
