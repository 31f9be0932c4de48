// Clock reads MonotonicClock (swim/base/time.h) from the kernel. It is the
// agent's only source of the current TimePoint.
//
//     now = MONOTONIC_RAW + (BOOTTIME - MONOTONIC), never less than the previous result
//
// This clock counts time spent in suspend and is not slewed. NTP slews MONOTONIC and BOOTTIME
// equally (by up to 1/12), so their difference is exact. wall() converts to wall-clock time.
//
// Thread safety: use each Clock on one thread only.
#pragma once

#include <time.h>

#include <cstdint>

#include "swim/base/time.h"

namespace muster::os {

// Returns the wall-clock time in nanoseconds since 1970.
inline std::int64_t wall_now() {
    return Duration(std::chrono::system_clock::now().time_since_epoch()).count();
}

// Reads the kernel's clocks. Tests substitute a fake.
class ClockSource {
public:
    virtual ~ClockSource() = default;
    virtual Duration read(clockid_t clock) = 0;
};

class Clock {
public:
    Clock();
    // REQUIRES: `source` outlives this clock.
    explicit Clock(ClockSource& source) : source_(source) {}

    TimePoint now();
    // Converts a past or future time to nanoseconds since the Unix epoch, using the current wall
    // clock. If the wall clock is stepped, the results for earlier times shift with it.
    std::int64_t wall(TimePoint at);
    // Like wall(), but returns the same value for the same time until the wall clock has moved by a
    // second relative to this clock. Use it for timestamps that users or programs compare.
    std::int64_t stable_wall(TimePoint at);

private:
    // Returns BOOTTIME - MONOTONIC, the time spent in suspend.
    Duration suspended();

    ClockSource& source_;
    TimePoint last_{};
    Duration stable_offset_{};  // stable_wall(at) = at + this offset
};

}  // namespace muster::os
