#include "agent/services/check.h"

#include <algorithm>
#include <utility>

#include "agent/format/duration.h"

namespace muster::services {

Check::Check(Spec spec, TimePoint now, Random& random)
    : spec_(std::move(spec)), passing_(spec_.check == CheckKind::None) {
    if (is_polled(spec_.check)) {
        next_run_ = now;
        phase_ = random.below(spec_.interval);
    }
}

void Check::restore(TimePoint now, const SavedInstance& saved, bool is_restart) {
    // A container may have a clock of its own, which restarts with it.
    if (spec_.check == CheckKind::None || saved.checked_at > now)
        return;
    const auto is_within = [&](Duration age) { return saved.checked_at > now - age; };
    if (is_polled(spec_.check)) {
        if (!is_restart && !is_within(spec_.interval))
            return;
        passing_ = saved.tag.up;
        if (!is_within(spec_.interval + max_restart_time))
            return;  // the state may be stale, so the first result counts at once
    } else if (saved.tag.up && spec_.check == CheckKind::Ttl) {
        const TimePoint reported_at = saved.checked_at.value_or(now);
        if (reported_at <= now - spec_.ttl)
            return record(now, {false, timeout_text()});
        return report(reported_at, {true, saved.output});
    } else if (saved.tag.up) {
        if (!is_restart)
            return;
        passing_ = true;
        deadline_ = now + reattach_grace;
    }
    checked_at_ = saved.checked_at;
    output_ = saved.output;
}

void Check::reconfigure(Spec spec, TimePoint now) {
    spec_ = std::move(spec);
    if (is_polled(spec_.check)) {
        phase_ = {};
        next_run_ = std::min(next_run_, now + spec_.interval);
    } else if (spec_.check == CheckKind::Ttl && deadline_ != never && checked_at_) {
        deadline_ = std::max(now, *checked_at_ + spec_.ttl);
    }
}

bool Check::start_if_due(TimePoint now) {
    if (deadline_ != never || now < next_run_)
        return false;
    // Skip the runs that were missed, and keep the phase.
    next_run_ += spec_.interval * (1 + (now - next_run_) / spec_.interval);
    next_run_ -= std::exchange(phase_, {});
    if (running_) {
        record(now, {false, "the previous check timed out and has not ended yet"});
        return false;
    }
    running_ = true;
    deadline_ = now + spec_.timeout;
    return true;
}

void Check::finish(TimePoint now, std::optional<CheckResult> result) {
    running_ = false;
    if (!result || deadline_ == never)
        return;  // expire() handles the timeout
    deadline_ = never;
    record(now, *std::move(result));
}

void Check::report(TimePoint now, CheckResult result) {
    deadline_ = spec_.check == CheckKind::Ttl && result.passed ? now + spec_.ttl : never;
    record(now, std::move(result));
}

void Check::expire(TimePoint now) {
    if (now < deadline_)
        return;
    const bool awaits_client = !is_polled(spec_.check);
    if (!awaits_client)
        next_run_ = std::max(next_run_, now + min_interval);  // time for the run to be stopped
    // Ignore only one timeout in a row. Otherwise an overloaded agent would never notice that its
    // service hangs.
    if (now - deadline_ > stall_tolerance && !excused_) {
        excused_ = true;
        // A report may be waiting in a socket.
        deadline_ = awaits_client ? now + stall_tolerance : never;
        return;
    }
    deadline_ = never;
    record(now, {false, timeout_text()});
}

Bytes Check::timeout_text() const {
    if (spec_.check == CheckKind::Attached)
        return "no process attached after the agent restarted";
    if (spec_.check == CheckKind::Ttl)
        return "no report for " + format::duration_to_string(spec_.ttl);
    return "timed out after " + format::duration_to_string(spec_.timeout);
}

void Check::record(TimePoint now, CheckResult result) {
    const bool counts_at_once = !checked_at_ || !is_polled(spec_.check);
    checked_at_ = now;
    excused_ = false;
    output_ = std::move(result.output);
    output_.resize(std::min(output_.size(), max_output_size));
    streak_ = result.passed == passing_ ? 0 : streak_ + 1;
    if (counts_at_once || streak_ >= (passing_ ? spec_.fall : spec_.rise)) {
        passing_ = result.passed;
        streak_ = 0;
    }
}

}  // namespace muster::services
