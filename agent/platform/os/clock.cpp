#include "agent/platform/os/clock.h"

#include <algorithm>

namespace muster::os {

namespace {

class KernelClockSource final : public ClockSource {
public:
    Duration read(clockid_t clock) override {
        timespec at{};
        clock_gettime(clock, &at);
        return std::chrono::seconds(at.tv_sec) + std::chrono::nanoseconds(at.tv_nsec);
    }
};

KernelClockSource kernel;

// A sample whose readings are further apart than this was interrupted, and is retried.
constexpr Duration sample_spread = std::chrono::milliseconds(1);
// Bounds the retries on a host that interrupts every attempt. The best sample is then used.
constexpr int sample_attempts = 8;

}  // namespace

Clock::Clock() : Clock(kernel) {}

Duration Clock::suspended() {
    Duration best_spread = Duration::max();
    Duration best{};
    for (int attempt = 0; attempt < sample_attempts && best_spread > sample_spread; ++attempt) {
        const Duration before = source_.read(CLOCK_MONOTONIC);
        const Duration boot = source_.read(CLOCK_BOOTTIME);
        const Duration spread = source_.read(CLOCK_MONOTONIC) - before;
        if (spread < best_spread) {
            best_spread = spread;
            best = boot - (before + spread / 2);
        }
    }
    return best;
}

TimePoint Clock::now() {
    const Duration suspend_time = suspended();
    last_ = std::max(last_, TimePoint(source_.read(CLOCK_MONOTONIC_RAW) + suspend_time));
    return last_;
}

std::int64_t Clock::wall(TimePoint at) {
    return (source_.read(CLOCK_REALTIME) + (at - now())).count();
}

std::int64_t Clock::stable_wall(TimePoint at) {
    const Duration offset = Duration(wall(at)) - at.time_since_epoch();
    if (std::chrono::abs(offset - stable_offset_) >= std::chrono::seconds(1))
        stable_offset_ = offset;
    return (at.time_since_epoch() + stable_offset_).count();
}

}  // namespace muster::os
