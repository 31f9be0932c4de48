// IsolationGuard keeps a proxy's servers enabled while the local agent is cut off from its peers.
// Such an agent reports them as failed one after another, although the proxy may still reach them.
//
// While the agent reports that it is isolated, or is still checking, the instances of failed
// members stay as they last were. After an isolation, they stay for a further `return_time`,
// because the peers also return one after another. Pure.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <vector>

#include "agent/api/protocol/members.h"
#include "agent/api/protocol/services.h"
#include "agent/api/protocol/status.h"
#include "swim/base/connectivity.h"
#include "swim/base/time.h"

namespace muster::api {

// What the agent knows about its peers.
struct PeerContact {
    std::vector<MemberInfo> members = {};
    swim::Connectivity connectivity = swim::Connectivity::Connected;
};

// Returns the agent's connectivity. An agent older than 0.3.0 reports none, and counts as
// connected.
swim::Connectivity connectivity_of(const StatsReply& stats);

class IsolationGuard {
public:
    using Instances = std::vector<InstanceInfo>;

    static constexpr Duration return_time = std::chrono::seconds(10);

    // Records that the proxy already uses `instance`. Call before the first apply().
    void assume_healthy(InstanceInfo instance);
    // Returns false if apply() does not read its `contact` for this list.
    bool needs_contact(const Instances& listed) const;
    // Returns `listed`, followed by the kept instances as they were when healthy. `listed` is the
    // agent's list, including the unhealthy instances.
    Instances apply(TimePoint now, Instances listed, const PeerContact& contact);
    // Like apply(), but in a cluster of two it keeps only instances of services that have no other
    // healthy one. The loss of the only peer is more likely its crash, and a pair must fail over.
    Instances apply_with_failover(TimePoint now, Instances listed, const PeerContact& contact);
    // Returns the number of members whose instances the last apply() kept.
    std::size_t kept_members() const { return kept_members_; }

private:
    using Backends = std::map<Bytes, Instances>;  // by member

    void track_isolation(TimePoint now, const PeerContact& contact);
    // Returns the backends whose members have failed or are unknown.
    Backends lost_backends(const Instances& listed, const PeerContact& contact) const;
    static Backends healthy_backends(const Instances& listed);

    Backends backends_;  // the members that had a healthy instance in the last result
    std::size_t kept_members_ = 0;
    std::optional<TimePoint> keep_until_;  // `never` during an isolation
};

}  // namespace muster::api
