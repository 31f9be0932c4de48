// Builds the output of `muster explain`: why a member is in its current state, based on the journal
// and on what this agent knows now. Pure.
//
// The evidence starts at the member's last transition out of the alive or unknown state. It
// contains only what this agent observed, and the text makes that clear.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "agent/core/cluster/config.h"
#include "agent/features/history/change.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/time.h"

namespace muster::history {

// The agent that gives the explanation, and the current time. All times in this file are
// nanoseconds since the Unix epoch.
struct Explainer {
    Bytes self;
    std::int64_t now_ns = 0;
};

// What the agent currently knows about the member.
struct LiveStatus {
    MemberState state = MemberState::None;  // None if it is not a member
    bool leaving = false;
    bool self = false;  // the member is this agent
    bool is_voter = false;
    bool may_be_old_voter = false;  // a recovery may have left it out
    bool is_invited = false;        // it is in the host list
    bool is_evicted = false;
    bool is_enrolled = false;  // this agent has an identity
    std::int64_t since_ns = 0;
    std::uint32_t incarnation = 0;
    Endpoint endpoint;
    // When the hold ends, or nullopt if the member is not held out. It is 0 while the member is
    // suspected, because the hold timer does not run then.
    std::optional<std::int64_t> held_until_ns;
    bool crash_loop = false;  // it is held out because it keeps restarting
    // When the member last acknowledged one of our probes: directly over UDP, indirectly or late,
    // and over TCP. Each is nullopt if that has not happened since the SWIM layer added the member.
    std::optional<std::int64_t> direct_ns;
    std::optional<std::int64_t> relayed_ns;
    std::optional<std::int64_t> streamed_ns;
    std::optional<Duration> probe_time;  // round-trip time of the last direct ack
    std::optional<Duration> distance;    // round-trip time estimated from the coordinates
    std::uint64_t decrypt_failures = 0;  // packets from the member that failed to decrypt
    std::vector<std::string> failing;    // its instances that are down, as NAME or NAME.ID
    std::vector<std::string> drained;    // its instances that are drained one by one
    unsigned health = 0;                 // this agent's health score; 0 is healthy
    // If the member is this agent: the other host that holds its name (swim::NameHolder).
    std::optional<Endpoint> name_holder;
    bool has_name_conflict = false;  // another host still claims its name
    // How long this agent tries to reconnect to a failed member.
    Duration forget_after = cluster::Config().forget_after;
};

struct Explanation {
    Bytes member;
    std::string status;  // "alive", "suspect", "leaving", "left", "failed", or "none"
    std::int64_t since_ns = 0;
    std::vector<std::string> sentences;  // unescaped: member names can contain any bytes
    std::vector<Change> evidence;        // the changes that the sentences describe, in order
};

// Limits on the number of recent changes that are examined, and that are shown as evidence.
inline constexpr std::size_t max_explained_changes = 512;
inline constexpr std::size_t max_evidence = 16;

// Explains the state of `member`. Returns nullopt if nothing is known about it. `changes` are the
// changes with that subject, oldest first. Those that concern something else with the same name,
// such as a ring, are ignored.
std::optional<Explanation> explain(BytesView member, std::span<const Change> changes,
                                   const LiveStatus& live, const Explainer& explainer);

// Returns how often the member recovered from suspect or failed at or after `after_ns`.
std::size_t count_recoveries(std::span<const Change> changes, std::int64_t after_ns);

// Format a time as "2026-01-31 03:12:07 UTC", and a duration in a single unit, as "4 min".
std::string timestamp_text(std::int64_t wall_ns);
std::string duration_text(Duration duration);

}  // namespace muster::history
