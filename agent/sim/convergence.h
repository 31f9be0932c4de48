// Convergence checks whether all running nodes have a correct view of the cluster. A view is
// correct if it reports every running member as alive and not suspect, with that member's actual
// address, tags and incarnation, and reports no other member as alive or leaving.
//
// A full check is quadratic in the number of hosts and can run after every simulated event. The
// result is therefore cached, and each check starts at the pair that failed the previous one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "agent/sim/host.h"

namespace muster::sim {

class Convergence {
public:
    // Describes one incorrect view, or returns an empty string if all views are correct. Returns
    // the cached result if `version` is the same as in the previous call.
    const std::string& divergence(const std::deque<Host>& hosts, std::uint64_t version);

private:
    std::string find_divergence(const std::deque<Host>& hosts);

    std::optional<std::uint64_t> checked_version_;  // the version that divergence_ describes
    std::string divergence_;
    std::size_t next_pair_ = 0;  // observer * hosts.size() + subject
};

}  // namespace muster::sim
