#include "agent/features/hooks/leader/assumptions.h"

#include <algorithm>

#include "swim/base/startup.h"

namespace muster::hooks {

void Assumptions::update(Timestamp now, Duration uptime) {
    now_ = now;
    uptime_ = uptime;
}

void Assumptions::seed(const history::Change& recorded, const Observation& seen, bool is_selected) {
    if (seen.is_user_event()) {
        seeds_[seen.subject] = {.wall_ns = recorded.wall_ns, .is_user_event = true};
        return;
    }
    const std::optional<CallLog::Entry> entry = log_.find(seen.subject);
    // A host has no record of its own crash, so it cannot say how long it has been alive.
    if (recorded.subject != self_) {
        seeds_[seen.subject] = {.wall_ns = recorded.wall_ns,
                                .is_stale = !entry && uptime_ < startup_period};
    }
    if (!entry)
        return log_.assume(seen.subject, seen.value);
    if (seen.is_reported_by(entry->value))
        return;
    if (entry->stamp < recorded.wall_ns)  // the agent exited first, or an older version was running
        log_.append(seen.subject, {is_selected ? value::unknown : seen.value});
    else if (entry->value == value::absent)  // the hook's `tags` select the member by now
        log_.append(seen.subject, {seen.value});
}

bool Assumptions::on_observed(const history::Change& change, const Observation& seen,
                              bool is_first) {
    if (seen.is_user_event())
        return true;
    const auto seed = seeds_.extract(seen.subject);
    const std::optional<CallLog::Entry> entry = log_.find(seen.subject);
    if (!entry)
        return is_first || !seen.is_doubtful;
    // A failure disproves nothing, because it may be that of this host's own link.
    if (is_assumed(*entry) && entry->value != seen.value && !seen.is_doubtful)
        log_.overwrite(seen.subject, {value::unknown, entry->stamp});
    const bool is_catching_up = uptime_ < startup_period || change.cause == history::cause_restart;
    return seed && seed.mapped().is_stale && is_catching_up;
}

// Only the wall clock spans a reboot.
void Assumptions::on_restored(Backlog::Item& item, bool has_tried) const {
    const Duration age(now_.wall_ns - item.wall_ns);
    item.observed = now_.monotonic - age;
    item.may_be_old = item.may_be_old && !has_tried && age >= Duration::zero();
}

Duration Assumptions::age_of(std::uint64_t subject) const {
    const auto seed = seeds_.find(subject);
    const std::optional<CallLog::Entry> entry = log_.find(subject);
    if (seed == seeds_.end() || (entry && !is_assumed(*entry)))
        return {};
    Duration age(now_.wall_ns - seed->second.wall_ns);
    if (!seed->second.is_user_event)  // a state may have changed while this agent was down
        age = std::min<Duration>(age, uptime_ - startup_period);
    return std::max(age, Duration::zero());
}

// Each host measures its age on its own clock, so the clocks need not agree.
bool Assumptions::excuses(const Report& report, const Backlog::Item& item) const {
    const bool is_first_sight = !item.is_user_event() && !log_.find(item.subject);
    const bool is_late = report.assumed_for > now_.monotonic - item.observed + gossip_time;
    return item.may_be_old && (is_first_sight || is_late);
}

}  // namespace muster::hooks
