#include "agent/core/node/drain_timer.h"

#include <algorithm>
#include <utility>

namespace muster {

namespace {

// The wall clock is trusted after this much uptime. TimePoint counts from the host's boot.
constexpr TimePoint wall_clock_trusted_at{std::chrono::minutes(2)};

}  // namespace

bool DrainTimer::set(std::optional<TimePoint> until) {
    set_in_this_run_ = true;
    return std::exchange(until_, until).has_value() != until.has_value();
}

bool DrainTimer::tick(TimePoint now) {
    if (!until_ || now < next_deadline())
        return false;
    until_.reset();
    return true;
}

TimePoint DrainTimer::next_deadline() const {
    if (!until_ || set_in_this_run_)
        return until_.value_or(never);
    return std::max(*until_, wall_clock_trusted_at);
}

void DrainTimer::set_wall(Duration offset) {
    const Duration before = std::exchange(wall_offset_, offset).value_or(offset);
    if (!set_in_this_run_ && until_ && *until_ != never)
        *until_ -= offset - before;
}

}  // namespace muster
