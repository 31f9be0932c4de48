// Builds what a node reports about leadership to its clients and to other members. These are pure
// functions of the election's state, and never affect a vote or a lease.
#pragma once

#include <optional>

#include "agent/core/election/ballot.h"
#include "agent/core/election/bootstrap.h"
#include "agent/core/election/campaign.h"
#include "agent/core/election/handover.h"
#include "agent/core/election/leader_lease.h"
#include "agent/core/election/leader_lookup.h"
#include "agent/core/election/leader_status.h"
#include "agent/core/election/standbys.h"

namespace muster::election {

// The election's state at `now`. It holds references, so do not keep it.
struct StatusContext {
    TimePoint now;
    const Config& config;
    const Ballot& ballot;
    const Campaign& campaign;
    const std::optional<LeaderLease>& lease;
    const Handover& handover;
    const Standbys& standbys;
    const LeaderLookup& lookup;
    const Bootstrap& bootstrap;
    const GossipHints& hints;
    Mode mode;
    bool is_voter;
    bool is_leader;
    bool can_vote;
    bool awaits_annex;
};

LeaderStatus leader_status(const StatusContext& context);
// Returns a response that fits in one datagram. REQUIRES: context.is_voter
LeaderResponse leader_response(const StatusContext& context, VoterId to,
                               const LeaderRequest& request);

}  // namespace muster::election
