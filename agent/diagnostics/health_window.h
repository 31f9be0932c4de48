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

#include "agent/cluster/events.h"
#include "swim/base/time.h"

namespace muster {

// Totals since the agent started.
struct Counters {
    std::uint64_t probes = 0;
    std::uint64_t probes_failed = 0;
    std::uint64_t refutations = 0;  // of suspicions about this agent
    std::uint64_t stalls = 0;
    std::uint64_t log_dropped = 0;
    std::uint64_t journal_lost = 0;
    std::uint64_t missed_events = 0;
    std::uint64_t exchanges = 0;  // with members that were alive
    std::uint64_t exchanges_failed = 0;
};

class Checkup {
public:
    static constexpr Duration pace = std::chrono::seconds(10);
    static constexpr Duration epoch = std::chrono::minutes(5);
    static constexpr Duration memory = std::chrono::hours(1);  // how long a clock step is reported
    static constexpr std::size_t most_conflicts = 8;
    // Longer than a normal election or a restart of all voters.
    static constexpr Duration leaderless_patience = std::chrono::seconds(15);
    // Longer than a reboot of one host.
    static constexpr Duration voter_patience = std::chrono::minutes(5);
    static constexpr Duration conflict_memory = std::chrono::minutes(10);

    struct Step {
        TimePoint at;   // when it was detected
        Duration by{};  // positive if the wall clock jumped forward
    };
    struct Conflict {
        TimePoint at;  // the most recent occurrence
        NameConflict claim;
    };

    bool due(TimePoint now) const { return now >= next_; }
    // Takes a sample. `wall_ns` is the Unix time at `now`.
    void look(TimePoint now, std::int64_t wall_ns, const Counters& counters);
    void note(TimePoint now, const NameConflict& conflict);
    // Records whether the voters can elect a leader and whether all are reachable. Call this with
    // every sample.
    void note_voters(TimePoint now, bool can_elect, bool complete);

    // Returns the recent increase of each counter.
    Counters recent(const Counters& now) const;
    // Returns the last step of the wall clock, or nullopt if there was none in the last hour.
    std::optional<Step> step(TimePoint now) const;
    // Returns since when no leader can be elected, or nullopt unless that has lasted for
    // leaderless_timeout.
    std::optional<TimePoint> leaderless(TimePoint now) const;
    // Returns since when a voter has been missing, or nullopt unless that has lasted for
    // missing_voter_timeout.
    std::optional<TimePoint> incomplete(TimePoint now) const;
    // Returns the name conflicts within conflict_ttl, one per name.
    std::vector<Conflict> conflicts(TimePoint now) const;

private:
    TimePoint next_{};
    TimePoint epoch_ends_{};
    Counters before_;
    Counters mark_;
    std::optional<std::int64_t> offset_;  // wall clock minus node clock at the last sample
    TimePoint looked_{};
    std::optional<Step> step_;
    std::vector<Conflict> conflicts_;
    std::optional<TimePoint> leaderless_;
    std::optional<TimePoint> incomplete_;
};

}  // namespace muster
