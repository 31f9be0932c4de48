#include "agent/features/history/lock_event_limiter.h"

#include <utility>

namespace muster::history {

namespace {

// Beyond this many names their budgets start afresh. The budget for all names still applies.
constexpr std::size_t max_limited_names = 1024;

}  // namespace

std::optional<Change> LockEventLimiter::admit(TimePoint now, const LockEvent& event) {
    if (event.kind == Kind::LockAcquired)
        return admit_acquisition(now, event);
    const bool was_omitted = omitted_holds_.erase(event.token) > 0;
    const bool is_routine = event.kind == Kind::LockReleased && event.reason.empty();
    if (is_routine ? was_omitted : others_.take(now).has_value())
        return std::nullopt;
    return change_of(event);
}

std::optional<Change> LockEventLimiter::admit_acquisition(TimePoint now, const LockEvent& event) {
    if (names_.size() >= max_limited_names && !names_.contains(event.name))
        names_.clear();
    PerName& name = names_[event.name];
    if (name.budget.take(now) || acquisitions_.take(now)) {
        ++name.omitted;
        omitted_holds_.insert(event.token);
        return std::nullopt;
    }
    return change_of(event, std::exchange(name.omitted, 0));
}

}  // namespace muster::history
