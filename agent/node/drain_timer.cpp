#include "agent/node/drain_timer.h"

#include <algorithm>
#include <utility>

namespace muster {

namespace {

// The wall clock is trusted after this much uptime. TimePoint counts from the host's boot.
constexpr TimePoint clock_is_set{std::chrono::minutes(2)};

}  // namespace

bool Draining::set(std::optional<TimePoint> until) {
    is_of_this_life_ = true;
    return std::exchange(until_, until).has_value() != until.has_value();
}

bool Draining::tick(TimePoint now) {
    if (!until_ || now < next_deadline()) {
        return false;
    }
    until_.reset();
    return true;
}

TimePoint Draining::next_deadline() const {
    if (!until_ || is_of_this_life_) {
        return until_.value_or(never);
    }
    return std::max(*until_, clock_is_set);
}

void Draining::set_wall(Duration offset) {
    const Duration before = std::exchange(wall_offset_, offset).value_or(offset);
    if (!is_of_this_life_ && until_ && *until_ != never) {
        *until_ -= offset - before;
    }
}

}  // namespace muster
