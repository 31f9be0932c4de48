// The rules for changing the voter set: when a change is valid, when it is safe to begin, and which
// changes the leader makes automatically (docs/internals/election.md, "Changing the voters").
//
// A change adds, removes or replaces one voter, and only one change runs at a time. It is in flight
// until a majority of the previous set AND of the new set have stored it. A second record then
// marks it as complete. A voter counts as silent only if the leader itself does not hear from it;
// gossip alone never replaces one (F15). Failures and leaves never shrink the set (F16).
//
// These are pure functions of the record, the lease and the gossip hints.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/election/config.h"
#include "agent/core/election/gossip_hints.h"
#include "agent/core/election/leader_lease.h"
#include "agent/core/election/record.h"

namespace muster::election {

struct Change {
    std::optional<Voter> add;
    VoterId remove = no_voter;
    std::uint32_t lease_ms = 0;          // 0 means unchanged
    std::uint8_t target = 0;             // 0 means unchanged
    std::vector<Voter> priorities = {};  // voters whose priority changes
    bool operator==(const Change&) const = default;
};

// The leader's state, as an argument for the functions below. It holds references, so do not keep
// it.
struct LeaderContext {
    const Config& config;
    const Record& record;
    const LeaderLease& lease;
    const GossipHints& hints;
    VoterId self;
};

// Returns the record that begins the change, with the next key.
Record with_change(const Record& record, const Change& change, Term term);
// Returns the record that marks the change in flight as complete.
Record with_change_completed(const Record& record);

// Checks that the change can be applied to `record`.
Result<void> validate_change(const Record& record, const Change& change, VoterId self);
// Returns true if the change may begin now. The voter to be added must be responding, and at least
// half of the lease must remain under both the old and the new set. The change then cannot cost the
// leader its quorum.
bool safe_to_begin(TimePoint now, const LeaderContext& context, const Change& change);

// Returns the live candidates that are not voters. The leader keeps them up to date.
std::vector<Voter> spares(const LeaderContext& context);
// Returns true if the spare may become a voter. With `settled`, it must also have responded to
// every Append for Config::settle.
bool is_ready_spare(TimePoint now, const LeaderContext& context, const Voter& spare, bool settled);

// Returns the voter that an idle leader should transfer to, or nullopt. The first choice is a voter
// with a higher priority that has responded steadily for 30 s. The second is a voter with a waiting
// client, if no local client is waiting (`wanted_here`) and the lease has been unused
// (`unused_for`) for 2 s. A transfer ends a hold-off, so a leader that is `yielding` itself skips
// the voters that are held off.
std::optional<VoterId> preferred_successor(TimePoint now, const LeaderContext& context,
                                           bool wanted_here, Duration unused_for, bool yielding);

// Returns a responding voter that could take over from the leader, or nullopt.
std::optional<VoterId> best_successor(TimePoint now, const LeaderContext& context);

// Returns such a voter that is not held off, preferably one with a waiting client, or nullopt.
std::optional<VoterId> successor_after_command(TimePoint now, const LeaderContext& context);

// Returns the most urgent automatic change, or nullopt. In order: replace a voter that came back
// with a new id, one that is leaving permanently, or one that is silent; add a missing voter; apply
// changed priorities.
std::optional<Change> automatic_change(TimePoint now, const LeaderContext& context);

}  // namespace muster::election
