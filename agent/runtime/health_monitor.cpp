#include "agent/runtime/health_monitor.h"

#include "agent/events/log_lines.h"

namespace muster {

namespace {

// Limits the checks while the member list keeps changing.
constexpr Duration min_reachability_interval = std::chrono::seconds(1);

}  // namespace

bool can_elect(const election::LeaderStatus& status) {
    return status.missing.empty() && !status.awaiting_bootstrap;
}

std::vector<std::string> unreachable_voters(const election::LeaderStatus& status, BytesView self) {
    std::vector<std::string> names;
    bool is_voter = false;
    for (const election::LeaderStatus::VoterStatus& voter : status.voters) {
        is_voter = is_voter || voter.name == self;
        if (!voter.reachable)
            names.push_back(events::quote_name(voter.name));
    }
    return is_voter ? names : std::vector<std::string>{};
}

void HealthMonitor::tick(TimePoint now) {
    const bool view_changed = driver_.node().index() != checked_index_;
    if (window_.due(now) || (view_changed && now >= next_reachability_check_))
        check_reachability(now);
    if (window_.due(now))
        sample(now);
}

void HealthMonitor::check_reachability(TimePoint now) {
    next_reachability_check_ = now + min_reachability_interval;
    checked_index_ = driver_.node().index();
    if (const std::optional<events::Reachability> crossing =
            partition_.check(now, driver_.reachability())) {
        recorder_.record(*crossing);
    }
}

void HealthMonitor::sample(TimePoint now) {
    const election::LeaderStatus status = driver_.leader();
    window_.record_voters(now, can_elect(status),
                          unreachable_voters(status, driver_.node().name()).empty());
    // A non-voter's list of voters may be stale or still empty. Looking the leader up refreshes it.
    const bool leader_unknown = status.mode == election::Mode::Quorum && !status.leader;
    if (leader_unknown || !can_elect(status))
        driver_.submit(nullptr, &Node::leader_request, election::QueryLeader{});
    window_.sample(now, loop_.clock().wall(now), counters());
}

diagnostics::HealthCounters HealthMonitor::counters() const {
    const NodeStats stats = driver_.node().stats();
    const net::UdpCounters& udp = transport_.udp_counters();
    return {.probes = stats.probes.begun,
            .probes_failed = stats.probes.failed,
            .refutations = stats.refutations,
            .stalls = stats.stalls,
            .log_dropped = log_.dropped(),
            .journal_lost = journal_.lost(),
            .missed_events = stats.missed_events,
            .push_pulls = stats.push_pulls,
            .push_pulls_failed = stats.push_pulls_failed,
            .packets_dropped = transport_.receive_queue().dropped,
            .packets_unsent = udp.send_full + udp.send_failed};
}

}  // namespace muster
