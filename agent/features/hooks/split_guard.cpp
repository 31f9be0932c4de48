#include "agent/features/hooks/split_guard.h"

#include <algorithm>

#include "agent/features/history/service_changes.h"
#include "swim/base/startup.h"

namespace muster::hooks {

namespace {

// The side must change this often while the journal cannot be written before a period is needed
// that has been forgotten.
constexpr std::size_t max_periods = 4096;

// A failure needs better evidence than a run. The election may not have noticed the cut that has
// caused it, and gossip may not have noticed every voter behind that cut.
Side side_by_voters_for_failure(const Conditions& conditions) {
    if (!conditions.voters_seem_alive)
        return Side::Small;
    return conditions.quorum && conditions.has_fresh_leader ? Side::Large : Side::Unknown;
}

bool is_always_failure(history::Kind kind) {
    using history::Kind;
    return kind == Kind::MemberFailed || kind == Kind::MemberSuspect || kind == Kind::MemberReap ||
           kind == Kind::MembersMissing || kind == Kind::QuorumLost;
}

}  // namespace

Side side_of(Spec::Only only, const Conditions& conditions) {
    if (only == Spec::Only::Quorum) {
        if (conditions.quorum && !conditions.quorum_is_doubted)
            return Side::Large;
        return conditions.quorum || conditions.voters_seem_alive ? Side::Unknown : Side::Small;
    }
    if (!conditions.majority || conditions.knows_no_cluster)
        return Side::Small;
    return conditions.isolated ? Side::Unknown : Side::Large;
}

bool is_failure(const history::Change& change) {
    return is_always_failure(change.kind) || history::follows_member_failure(change);
}

bool is_failure(const history::Delivery& delivery) {
    return is_always_failure(delivery.kind) || !delivery.lost_instance.empty();
}

void SideHistory::record(TimePoint now, Side side, bool has_suspects) {
    begin_ = std::min(begin_, now);
    if (!periods_.empty()) {
        if (periods_.back().side == side)
            periods_.pop_back();
        else
            periods_.back().left_at = std::min(periods_.back().left_at, now);
    }
    if (side != Side::Unknown)
        periods_.push_back({now, side, has_suspects});
    if (periods_.size() > max_periods)
        periods_.pop_front();
}

std::deque<SideHistory::Period>::const_iterator SideHistory::period_at(TimePoint time) const {
    return std::ranges::partition_point(periods_,
                                        [time](const Period& each) { return each.end < time; });
}

Side SideHistory::at(TimePoint time) const {
    if (time < begin_)
        return Side::Large;
    const auto period = period_at(time);
    return period == periods_.end() ? Side::Unknown : period->side;
}

std::optional<SideHistory::Period> SideHistory::small_side_before(TimePoint time) const {
    const auto period = period_at(time);
    if (period == periods_.begin())
        return std::nullopt;
    const Period& before = *std::prev(period);
    if (before.side != Side::Small || before.left_at == never)
        return std::nullopt;
    return before;
}

void SplitGuard::observe(TimePoint now, const Conditions& conditions) {
    if (conditions.isolated || (conditions_.isolated && conditions_.has_suspects))
        checked_at_ = now;
    now_ = now;
    conditions_ = conditions;
    if (conditions.awaits_address || (conditions.is_starting && !starting_until_))
        starting_until_ = now + startup_period;
    by_members_.record(now, side_of(Spec::Only::Majority, conditions), conditions.has_suspects);
    by_voters_.record(now, side_by_voters_for_failure(conditions), conditions.has_suspects);
}

bool SplitGuard::is_quorum_proven() const {
    return side_by_voters_for_failure(conditions_) == Side::Large;
}

void SplitGuard::update_lookups() {
    quorum_check_.update(now_, is_quorum_proven());
}

const SideHistory& SplitGuard::sides(Spec::Only only) const {
    return only == Spec::Only::Quorum ? by_voters_ : by_members_;
}

Side SplitGuard::side_of_failure(Spec::Only only, TimePoint time) const {
    const Side side = sides(only).at(time);
    if (side != Side::Unknown || now_ < time + max_wait)
        return side;
    // A majority of the voters may have no leader for good, if none of them can lead.
    return side_of(only, conditions_) == Side::Large ? Side::Large : Side::Small;
}

// Returns until when the failure may still be due to the last small side. A suspicion can expire
// just after the link has returned. A starting agent gives its peers startup_period to respond, and
// they can use none of it while the agent is on the small side.
TimePoint SplitGuard::held_until(Spec::Only only, const Failure& failure) const {
    const auto small_side = sides(only).small_side_before(failure.time);
    if (!small_side)
        return TimePoint::min();
    return small_side->left_at + (failure.is_unreached ? startup_period : refutation_time);
}

// A doubt ends on the large side both when a host has crashed and when a short split has ended.
// Only in the second case does the member return.
Side SplitGuard::judge(Spec::Only only, Failure& failure) const {
    const Side side = side_of_failure(only, failure.time);
    const bool is_live =
        failure.instance.empty() ? conditions_.is_live(failure.member) : failure.is_up_again;
    const TimePoint hold_end = held_until(only, failure);
    const bool follows_check = now_ - refutation_time < std::min(checked_at_, failure.time);
    const bool is_unsure = follows_check || (side == Side::Unknown && conditions_.has_suspects);
    const bool is_on_large_side = side_of(only, conditions_) == Side::Large;
    if ((is_unsure || failure.time < hold_end) && (failure.is_verdict || !is_live))
        failure.may_be_refuted = true;
    if (is_unsure || !is_on_large_side)
        failure.had_break = true;
    if (side != Side::Large || !failure.may_be_refuted)
        return side;
    if (is_live)
        return Side::Small;
    // A refutation may not reach this agent now, so the member's time starts again afterwards.
    if (!is_on_large_side) {
        failure.refute_by = never;
        return now_ < failure.time + max_wait ? Side::Unknown : Side::Small;
    }
    if (failure.refute_by == never) {
        failure.refute_by =
            failure.had_break ? std::max(hold_end, now_ + refutation_time) : hold_end;
    }
    return now_ < failure.refute_by ? Side::Unknown : Side::Large;
}

bool SplitGuard::lacked_quorum(TimePoint time) const {
    const auto small_side = by_voters_.small_side_before(time);
    if (small_side && small_side->had_suspects && time < small_side->left_at + refutation_time)
        return true;
    return side_of_failure(Spec::Only::Quorum, time) == Side::Small;
}

Side SplitGuard::side_of_run(Spec::Only only, std::uint64_t seq, TimePoint since) const {
    const Side side = side_of(only, conditions_);
    if (side == Side::Large)
        return side;
    if (now_ >= since + max_wait)
        return Side::Small;
    const bool awaits_lookup = only == Spec::Only::Quorum && conditions_.quorum_may_be_stale &&
                               !quorum_check_.has_failed(now_, seq);
    // Suspects soon refute or fail. The agent's own leave must not stay queued until its next
    // start.
    const bool awaits_peers =
        (is_starting() || conditions_.has_suspects) && !conditions_.is_leaving;
    return awaits_peers || awaits_lookup ? Side::Unknown : side;
}

TimePoint SplitGuard::wait(Spec::Only only, TimePoint since, bool& looks_up_leader) {
    TimePoint deadline = now_ < since + max_wait ? since + max_wait : never;
    if (is_starting())
        deadline = std::min(deadline, *starting_until_);
    if (only == Spec::Only::Quorum && conditions_.quorum_may_be_stale && !is_quorum_proven()) {
        looks_up_leader = quorum_check_.advance(now_) || looks_up_leader;
        deadline = std::min(deadline, quorum_check_.next_deadline());
    }
    return deadline;
}

}  // namespace muster::hooks
