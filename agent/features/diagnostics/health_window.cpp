#include "agent/features/diagnostics/health_window.h"

#include <algorithm>
#include <utility>

namespace muster::diagnostics {

namespace {

constexpr Duration clock_step_tolerance = std::chrono::seconds(1);
constexpr int slew_divisor = 12;

void update_since(std::optional<TimePoint>& since, TimePoint now, bool holds) {
    if (!holds)
        since.reset();
    else if (!since)
        since = now;
}

}  // namespace

void HealthWindow::sample(TimePoint now, std::int64_t wall_ns, const HealthCounters& counters) {
    next_sample_ = now + sample_interval;
    if (now >= epoch_ends_) {
        // The first sample keeps both copies at zero, so the window begins at the agent's start.
        if (epoch_ends_ != TimePoint{})
            baseline_ = std::exchange(next_baseline_, counters);
        epoch_ends_ = now + epoch;
    }
    const std::int64_t offset = wall_ns - now.time_since_epoch().count();
    if (offset_) {
        const Duration change(offset - *offset_);
        const Duration allowed = clock_step_tolerance + (now - last_sample_) / slew_divisor;
        if (change > allowed || change < -allowed)
            clock_step_ = ClockStep{now, change};
    }
    offset_ = offset;
    last_sample_ = now;
}

bool HealthWindow::Conflict::is_resolved(const std::optional<Endpoint>& address,
                                         const std::optional<swim::NameHolder>& holder) const {
    if (!address || address->plain() != claim.ours.plain())
        return true;
    return holder && claim.other.plain() == holder->address &&
           at <= holder->released_at.value_or(never);
}

void HealthWindow::record_conflict(TimePoint now, const NameConflict& conflict) {
    const auto same = std::ranges::find_if(
        conflicts_, [&](const Conflict& each) { return each.claim.name == conflict.name; });
    if (same != conflicts_.end()) {
        *same = {now, conflict};
        return;
    }
    if (conflicts_.size() >= max_conflicts)
        conflicts_.erase(std::ranges::min_element(conflicts_, {}, &Conflict::at));
    conflicts_.push_back({now, conflict});
}

void HealthWindow::record_voters(TimePoint now, bool has_leader, bool all_present) {
    update_since(leaderless_since_, now, !has_leader);
    update_since(voter_missing_since_, now, !all_present);
}

std::optional<TimePoint> HealthWindow::leaderless_since(TimePoint now) const {
    return leaderless_since_ && now - *leaderless_since_ >= leaderless_timeout ? leaderless_since_
                                                                               : std::nullopt;
}

std::optional<TimePoint> HealthWindow::voter_missing_since(TimePoint now) const {
    return voter_missing_since_ && now - *voter_missing_since_ >= missing_voter_timeout
               ? voter_missing_since_
               : std::nullopt;
}

HealthCounters HealthWindow::recent(const HealthCounters& totals) const {
    return {totals.probes - baseline_.probes,
            totals.probes_failed - baseline_.probes_failed,
            totals.refutations - baseline_.refutations,
            totals.stalls - baseline_.stalls,
            totals.log_dropped - baseline_.log_dropped,
            totals.journal_lost - baseline_.journal_lost,
            totals.missed_events - baseline_.missed_events,
            totals.push_pulls - baseline_.push_pulls,
            totals.push_pulls_failed - baseline_.push_pulls_failed,
            totals.packets_dropped - baseline_.packets_dropped,
            totals.packets_unsent - baseline_.packets_unsent};
}

std::optional<HealthWindow::ClockStep> HealthWindow::clock_step(TimePoint now) const {
    return clock_step_ && now - clock_step_->at <= clock_step_ttl ? clock_step_ : std::nullopt;
}

std::vector<HealthWindow::Conflict> HealthWindow::conflicts(TimePoint now) const {
    std::vector<Conflict> recent;
    std::ranges::copy_if(conflicts_, std::back_inserter(recent),
                         [&](const Conflict& each) { return now - each.at <= conflict_ttl; });
    return recent;
}

}  // namespace muster::diagnostics
