// AvailabilityChecker compares each member's view with the simulator's truth:
//
// - A member that runs and is reachable is not excluded for longer than max_exclusion. That covers
//   its status, its instances, its document and the rings, unless a ring is settling or it is a
//   repeat offender.
// - A member that has been reachable for that long is never reported as failed.
// - A member that is unreachable is not listed as alive for longer than max_staleness. An observer
//   that reaches no member at all may take the maximum suspicion timeout in addition.
//
// All hold for outages of up to ten minutes in which a link either works or does not.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "agent/sim/world.h"

namespace muster::sim {

inline constexpr Duration max_exclusion = std::chrono::seconds(5);
inline constexpr Duration max_staleness = std::chrono::seconds(25);

class AvailabilityChecker {
public:
    // REQUIRES: `world` does not run after this object is destroyed.
    explicit AvailabilityChecker(World& world);
    AvailabilityChecker(const AvailabilityChecker&) = delete;
    AvailabilityChecker& operator=(const AvailabilityChecker&) = delete;

    // Records an unplanned fault of this host alone. After two in ten minutes it may be held out.
    void note_offence(HostId host) { offences_[host].push_back(never); }
    // A fault counts from its end, because the host's probation begins when it returns.
    void end_offences();

    // Returns the first violation, or an empty string.
    const std::string& violation() const { return violation_; }
    Duration longest_exclusion() const { return longest_exclusion_; }

private:
    // How one member sees another that it can reach.
    struct Path {
        TimePoint reachable_since;
        TimePoint last_included;
    };

    void poll();
    void check_path(HostId observer, HostId subject);
    void check_staleness(HostId observer, HostId subject);
    void check_failure(HostId observer, const MemberEvent& event);
    bool is_reachable(HostId observer, HostId subject) const;
    bool is_repeat_offender(HostId host) const;
    const char* exclusion(HostId observer, HostId subject) const;
    void report(HostId observer, HostId subject, const std::string& problem);

    World& world_;
    std::map<std::pair<HostId, HostId>, Path> paths_;
    // Since when each observer has listed an unreachable member as alive.
    std::map<std::pair<HostId, HostId>, TimePoint> stale_since_;
    std::map<HostId, std::vector<TimePoint>> offences_;  // when each ended, or `never`
    Duration longest_exclusion_{};
    std::string violation_;
};

}  // namespace muster::sim
