// Time types for pure code, which receives the current time as an argument.
//
// MonotonicClock has no now(), so code that includes only this header cannot read a clock. The
// agent supplies a clock that is not slewed and keeps counting during a suspend. The simulator
// supplies a virtual clock.
#pragma once

#include <chrono>

namespace muster {

using Duration = std::chrono::nanoseconds;

struct MonotonicClock {
    using duration = Duration;
    using rep = duration::rep;
    using period = duration::period;
    static constexpr bool is_steady = true;
};

using TimePoint = std::chrono::time_point<MonotonicClock, Duration>;

// A deadline that never expires.
inline constexpr TimePoint never = TimePoint::max();

}  // namespace muster
