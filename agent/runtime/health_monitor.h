// HealthMonitor samples the agent's health for `muster doctor`, and raises the members-missing and
// members-back events. It has no deadline of its own because the node ticks at least once a second.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/features/diagnostics/health_window.h"
#include "agent/features/diagnostics/partition_detector.h"
#include "agent/platform/log/log.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/event_recorder.h"
#include "agent/runtime/gossip_transport.h"
#include "agent/runtime/node_driver.h"
#include "agent/storage/journal/journal.h"

namespace muster {

bool lacks_leader(const election::LeaderStatus& status);
bool is_voter_in(const election::LeaderStatus& status, BytesView name);
// Returns the unreachable voters. Only a voter observes the others directly, so any other node
// omits those that it lists as alive.
std::vector<Bytes> unreachable_voters(const election::LeaderStatus& status, const Node& node);

class HealthMonitor {
public:
    HealthMonitor(const EventLoop& loop, NodeDriver& driver, EventRecorder& recorder,
                  const Log& log, const journal::Journal& journal, const GossipTransport& transport)
        : loop_(loop),
          driver_(driver),
          recorder_(recorder),
          log_(log),
          journal_(journal),
          transport_(transport) {}

    // Reachability is not judged before `settled`, while members are still being found again.
    void start(TimePoint now, TimePoint settled) {
        started_ = now;
        partition_.enable_at(settled);
    }
    TimePoint started() const { return started_; }
    // Returns "03:12" in UTC, preceded by the date if that is not today.
    std::string time_of_day(TimePoint at) const;
    void tick(TimePoint now);
    void on_conflict(const NameConflict& conflict) {
        window_.record_conflict(loop_.now(), conflict);
    }

    const diagnostics::HealthWindow& window() const { return window_; }
    // Returns the recent name conflicts that are not resolved.
    std::vector<NameConflict> name_conflicts() const;
    // Returns how much each counter has risen recently.
    diagnostics::HealthCounters recent_counters() const { return window_.recent(counters()); }
    // Returns since when fewer than half of the known members have been reachable.
    const std::optional<TimePoint>& partitioned_since() const { return partition_.since(); }
    // Returns why the last lookup found no leader, or nullopt if it found one.
    const std::optional<std::string>& leaderless_reason() const { return leaderless_reason_; }

private:
    void check_reachability(TimePoint now);
    void sample(TimePoint now);
    void sample_voters();
    diagnostics::HealthCounters counters() const;

    const EventLoop& loop_;
    TimePoint started_;
    NodeDriver& driver_;
    EventRecorder& recorder_;
    const Log& log_;
    const journal::Journal& journal_;
    const GossipTransport& transport_;

    diagnostics::HealthWindow window_;
    diagnostics::PartitionDetector partition_;
    std::optional<std::string> leaderless_reason_;
    TimePoint next_reachability_check_{};
    std::uint64_t checked_index_ = 0;  // the view's index at the last reachability check
};

}  // namespace muster
