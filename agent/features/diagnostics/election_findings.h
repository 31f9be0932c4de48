// The rules of `muster doctor` that concern the leader and the voters. Pure.
#pragma once

#include "agent/features/diagnostics/report.h"

namespace muster::diagnostics {

inline constexpr Duration leader_change_window = std::chrono::minutes(10);
// A rolling restart of five voters can cause five changes.
inline constexpr std::size_t frequent_leader_changes = 6;

struct ElectionFacts {
    // No leader can be elected.
    struct NoLeader {
        std::string since;
        std::vector<std::string> missing_voters;  // empty unless they are the cause
        std::size_t voters = 0;
        std::string reason;
        bool awaiting_bootstrap = false;
        bool awaiting_earlier_set = false;
    };
    std::optional<NoLeader> no_leader;
    // A leader can be elected, but a voter is missing.
    struct ReducedQuorum {
        std::string since;
        std::vector<std::string> missing_voters;
        std::size_t voters = 0;
        std::size_t needed = 0;
    };
    std::optional<ReducedQuorum> reduced_quorum;
    // Each is 0 if it is unknown.
    struct VoterCount {
        std::size_t actual = 0;
        std::size_t target = 0;
        std::size_t configured = 0;  // on this agent
    };
    VoterCount voter_count;
    // Set if this agent's election.timing is not the default, and the cluster has another lease.
    struct UnusedTiming {
        Duration configured;
        Duration actual;
    };
    std::optional<UnusedTiming> unused_timing;
    bool is_lease_short = false;  // this agent leads, and a renewal takes over half of the lease
    // A command that has a standby, but that the leader does not run.
    struct StrandedCommand {
        std::string name;
        std::string standby;  // the voter on which it waits, without quotes
        std::string leader;
    };
    std::vector<StrandedCommand> stranded_commands;
    std::vector<std::string> other_clusters;  // the leader or ID of each foreign voter set
    std::size_t leader_changes = 0;           // within leader_change_window
    std::string former_name;  // set if this host was a voter until its host name changed
    bool is_alone = false;    // no other member is present
    bool is_view_mode = false;
    // In view mode: whether any live agent announces a priority, and those that do not.
    bool has_priorities = false;
    std::vector<std::string> without_priority;
    bool has_priority_above_zero = false;
};

void diagnose(const ElectionFacts& facts, Report& out);

}  // namespace muster::diagnostics
