// CircuitBreaker pauses a hook that keeps failing, and periodically allows one trial run. Pure.
//
//     closed     runs are allowed; opens if the last 5 all failed and cover 3 or more deliveries
//     open       no runs for 30 s, doubling each time up to 10 min; then half-open
//     half-open  one run at a time; a success closes the breaker and a failure reopens it
//
// A single delivery that always fails does not open the breaker. It runs out of retries instead.
#pragma once

#include <cstdint>
#include <vector>

#include "swim/base/time.h"

namespace muster::hooks {

class CircuitBreaker {
public:
    static constexpr std::size_t failures_to_open = 5;
    static constexpr std::size_t deliveries_to_open = 3;
    static constexpr Duration min_pause = std::chrono::seconds(30);
    static constexpr Duration max_pause = std::chrono::minutes(10);

    enum class State : std::uint8_t { Closed, Open, HalfOpen };
    State state(TimePoint now) const;
    // Returns when the next trial is allowed. Meaningful only while the breaker is open.
    TimePoint open_until() const { return open_until_; }

    // Allows the next trial at once.
    void end_pause() { open_until_ = TimePoint::min(); }
    void record_success();
    void record_failure(TimePoint now, std::uint64_t delivery);

private:
    bool closed_ = true;
    TimePoint open_until_{};
    Duration pause_{};
    std::vector<std::uint64_t> recent_failures_;  // delivery of each recent consecutive failure
};

const char* to_string(CircuitBreaker::State state);  // "closed", "open", "half-open"

}  // namespace muster::hooks
