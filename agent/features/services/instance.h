// An instance of a service as any agent sees it, and the rules for its health (docs/services.md,
// "Health"). Names and the tag's format are in agent/core/cluster/tags/service_tag.h. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "agent/core/cluster/membership/status.h"
#include "agent/features/services/description.h"
#include "agent/features/services/tier.h"
#include "swim/base/time.h"

namespace muster::services {

using cluster::InstanceName;
using cluster::ServiceTag;

// Healthy, or else the first reason in this order that applies.
// The last two replace ZeroWeight in the API's records, once the description is known.
enum class Health : std::uint8_t {
    Healthy,
    HeldOut,
    Failed,
    Leaving,
    Drained,
    Down,
    ZeroWeight,
    Unresolved,
    NoPort,
    Unreachable,  // from this host
};

// Returns "" for Healthy, or else a name such as "held-out".
const char* to_string(Health health);

struct Published;

// What the health of a member's instances depends on.
struct Host {
    BytesView name;
    Endpoint endpoint;
    BytesView tags;                                   // encoded
    cluster::Status status = cluster::Status::Alive;  // as reported, so Failed while held out
    bool suspect = false;
    bool held_out = false;
    std::shared_ptr<const Published> published = {};  // null if it has no service section
    TimePoint gone_at = never;                        // see MemberView
    bool self = false;
    bool is_shut_out = false;  // see MemberView
    // RoutingView sets these three.
    bool doubted = false;      // it is suspected or has failed, but this agent may be cut off
    bool departing = false;    // it is leaving, or has just left
    bool unconfirmed = false;  // it is alive, but may be unreachable from this host
};

// Returns false if the member left a while ago, or announces neither service tags nor a section.
bool may_have_instances(const Host& host);
// Returns false if no client could connect to this address.
bool is_reachable(const Endpoint& address);
// Returns the health that an instance would have on a live member.
Health own_health(bool drained, bool up, std::uint32_t weight);
Health health_on(const Host& host, Health own);

struct SplitTags {
    std::vector<ServiceTag> services;             // sorted by name
    std::shared_ptr<const cluster::Tags> others;  // without the counter and the document's tag
    bool drained = false;
    Bytes counter = {};  // see has_mark()
};
SplitTags split_tags(const Host& host);

struct Instance {
    InstanceName name;
    Bytes member;
    Endpoint endpoint;  // in its shortest form
    std::uint32_t weight = 1;
    Health health = Health::Healthy;
    bool suspect = false;  // its member is suspected, which does not make it unhealthy
    // The member's tags, without those of its services. Set by instances_of().
    std::shared_ptr<const cluster::Tags> tags = {};
    bool extra = false;  // it has no `svc.*` tag
    // Set by Catalog. It is nullopt if the description has not arrived.
    std::optional<Description> description = Description();
    Tier tier = Tier::Preferred;  // set by Catalog, like `backup`
    bool backup = false;          // see is_backup()

    bool healthy() const { return health == Health::Healthy; }
    bool has_tags(const cluster::Tags& required) const {
        return required.empty() || services::has_tags(*tags, required);
    }
};

// Returns the instance that one tag describes. Does not read `host.tags`.
Instance instance_of(const Host& host, bool drained, const ServiceTag& tag);
// Returns the instances of one member, sorted by name. A member that has left has none.
std::vector<Instance> instances_of(const Host& host);
// The same, with `extras` in place of the extra instances of `host.published`.
std::vector<Instance> instances_of(const Host& host, const std::vector<ServiceTag>& extras);
// Returns true if the member has a healthy instance of `service`, and the `required` tags.
bool serves(const Host& host, BytesView service, const cluster::Tags& required);

}  // namespace muster::services
