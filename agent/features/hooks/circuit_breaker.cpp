#include "agent/features/hooks/circuit_breaker.h"

#include <algorithm>
#include <set>

#include "swim/base/lookup.h"

namespace muster::hooks {

CircuitBreaker::State CircuitBreaker::state(TimePoint now) const {
    if (closed_)
        return State::Closed;
    return now < open_until_ ? State::Open : State::HalfOpen;
}

void CircuitBreaker::record_success() {
    closed_ = true;
    pause_ = {};
    recent_failures_.clear();
}

void CircuitBreaker::record_failure(TimePoint now, std::uint64_t delivery) {
    if (recent_failures_.size() == failures_to_open)
        recent_failures_.erase(recent_failures_.begin());
    recent_failures_.push_back(delivery);
    const bool enough =
        recent_failures_.size() == failures_to_open &&
        std::set<std::uint64_t>(recent_failures_.begin(), recent_failures_.end()).size() >=
            deliveries_to_open;
    // A failure while the breaker is open comes from a run that started earlier, so it is ignored.
    if (closed_ ? !enough : now < open_until_)
        return;
    closed_ = false;
    pause_ = std::clamp(2 * pause_, min_pause, max_pause);
    open_until_ = now + pause_;
}

const char* to_string(CircuitBreaker::State state) {
    return enum_name(state, {"closed", "open", "half-open"});
}

}  // namespace muster::hooks
