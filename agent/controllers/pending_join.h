// Tracks one join request. It maps the seeds that the caller gave to the addresses to contact, and
// afterwards maps the results back to the seeds. Performs no I/O.
#pragma once

#include <functional>
#include <vector>

#include "agent/core/node/effects.h"
#include "agent/frontends/api/backend/members.h"
#include "agent/platform/net/resolver.h"

namespace muster {

class PendingJoin {
public:
    // Skips addresses for which `is_self` returns true.
    PendingJoin(std::vector<net::Resolved> seeds,
                const std::function<bool(const Endpoint&)>& is_self);

    // Returns the addresses to push/pull with, without duplicates.
    const std::vector<Endpoint>& peers() const { return peers_; }
    // Returns the result, with an error for each seed that failed. A host may appear in its own
    // seed list, so a seed that is this agent counts as a failure only if there was no other peer.
    api::JoinOutcome outcome(const RequestDone& done) const;

private:
    std::vector<net::Resolved> seeds_;
    std::vector<Endpoint> peers_;
    std::vector<bool> seed_is_self_;  // per seed: true if all its addresses are this agent's
};

}  // namespace muster
