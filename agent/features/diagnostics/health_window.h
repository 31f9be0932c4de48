// HealthWindow tracks this agent's recent health, so that diagnostics report current problems and
// not old ones. It samples cumulative counters and the wall clock every few seconds. Pure.
//
// "Recent" means the last five to ten minutes. The counters are saved every five minutes, and the
// older of the last two copies is the baseline.
//
// A clock step is a change in the offset between the wall clock and the node's clock that is too
// large to be drift:
//
//     |change| > 1 s + elapsed / 12        (NTP slews by at most 1/12)
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/cluster/membership/events.h"
#include "agent/core/node/node.h"
#include "swim/base/time.h"

namespace muster::diagnostics {

// Totals since the agent started.
struct HealthCounters {
    std::uint64_t probes = 0;
    std::uint64_t probes_failed = 0;
    std::uint64_t refutations = 0;  // of suspicions that no other host's fault explains
    std::uint64_t stalls = 0;
    std::uint64_t log_dropped = 0;
    std::uint64_t journal_lost = 0;
    std::uint64_t missed_events = 0;
    std::uint64_t push_pulls = 0;  // with members that were alive
    std::uint64_t push_pulls_failed = 0;
    std::uint64_t packets_dropped = 0;  // by the kernel, before the agent could read them
    std::uint64_t packets_unsent = 0;
};

class HealthWindow {
public:
    static constexpr Duration sample_interval = std::chrono::seconds(10);
    static constexpr Duration epoch = std::chrono::minutes(5);
    static constexpr Duration clock_step_ttl =
        std::chrono::hours(1);  // how long a clock step is reported
    static constexpr std::size_t max_conflicts = 8;
    // Longer than a normal election or a restart of all voters.
    static constexpr Duration leaderless_timeout = std::chrono::seconds(15);
    // Longer than a restart of one agent.
    static constexpr Duration missing_voter_timeout = std::chrono::seconds(15);
    static constexpr Duration conflict_ttl = std::chrono::minutes(10);

    struct ClockStep {
        TimePoint at;   // when it was detected
        Duration by{};  // positive if the wall clock jumped forward
    };
    struct Conflict {
        // Returns true if the member has left, has moved or was replaced. `address` is its current
        // address, or nullopt if its name is free. If the member is this agent, `holder` is the
        // host that had its name before. That host's claims are expected until it releases the
        // name.
        bool is_resolved(const std::optional<Endpoint>& address,
                         const std::optional<swim::NameHolder>& holder) const;

        TimePoint at;  // the most recent occurrence
        NameConflict claim;
    };

    bool due(TimePoint now) const { return now >= next_sample_; }
    // Takes a sample. `wall_ns` is the Unix time at `now`.
    void sample(TimePoint now, std::int64_t wall_ns, const HealthCounters& counters);
    void record_conflict(TimePoint now, const NameConflict& conflict);
    // Records whether there is a leader and whether all voters are reachable. Call this with
    // every sample.
    void record_voters(TimePoint now, bool has_leader, bool all_present);

    // Returns the recent increase of each counter.
    HealthCounters recent(const HealthCounters& totals) const;
    // Returns the last step of the wall clock, or nullopt if there was none in the last hour.
    std::optional<ClockStep> clock_step(TimePoint now) const;
    // Returns since when there has been no leader, or nullopt unless that has lasted for
    // leaderless_timeout.
    std::optional<TimePoint> leaderless_since(TimePoint now) const;
    // Returns since when a voter has been missing, or nullopt unless that has lasted for
    // missing_voter_timeout.
    std::optional<TimePoint> voter_missing_since(TimePoint now) const;
    // Returns the name conflicts within conflict_ttl, one per name.
    std::vector<Conflict> conflicts(TimePoint now) const;

private:
    TimePoint next_sample_{};
    TimePoint epoch_ends_{};
    HealthCounters baseline_;
    HealthCounters next_baseline_;
    std::optional<std::int64_t> offset_;  // wall clock minus node clock at the last sample
    TimePoint last_sample_{};
    std::optional<ClockStep> clock_step_;
    std::vector<Conflict> conflicts_;
    std::optional<TimePoint> leaderless_since_;
    std::optional<TimePoint> voter_missing_since_;
};

}  // namespace muster::diagnostics
