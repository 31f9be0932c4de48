// Search looks for the hosts that belong to the cluster and are absent, for as long as the node
// runs (docs/internals/detection.md, "Reconnecting").
//
// It has a fixed budget of pings, which the targets get in turn. So an old outage heals as fast as
// a recent one, and hosts that are gone for good cost little, however many there are. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/cluster/reconnect/reconnect_list.h"

namespace muster {

class Search {
public:
    // A target without a name is a seed, and any agent may answer there.
    using Targets = std::vector<cluster::ReconnectAttempt>;

    // `salt` gives each node its own order of the targets.
    Search(const cluster::Config& config, std::uint64_t salt)
        : config_(config), salt_(std::to_string(salt)) {}

    // Tries the targets once in quick succession, because earlier attempts prove nothing any more.
    void hurry(TimePoint now);
    bool is_due(TimePoint now) const { return now >= due_; }
    // Returns the target to ping, if there is any. `live` includes this node. REQUIRES: is_due(now)
    std::optional<cluster::ReconnectAttempt> next(TimePoint now, const Targets& targets,
                                                  std::size_t live);
    // Without a target it needs no deadline, because the node ticks for each probe.
    TimePoint next_deadline() const { return has_targets_ ? due_ : never; }

private:
    Duration pause(std::size_t targets, std::size_t live) const;

    const cluster::Config& config_;
    const Bytes salt_;
    std::uint64_t position_ = 0;  // the hash of the last target
    std::size_t hurried_ = 0;     // the number of quick attempts that remain
    TimePoint due_ = TimePoint::min();
    bool has_targets_ = false;
};

}  // namespace muster
