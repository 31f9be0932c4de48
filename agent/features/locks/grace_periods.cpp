#include "agent/features/locks/grace_periods.h"

#include <algorithm>

#include "agent/core/election/timing.h"

namespace muster::locks {

using std::chrono::milliseconds;

std::uint32_t ms_until(TimePoint now, TimePoint end) {
    return end <= now
               ? 0
               : static_cast<std::uint32_t>(std::chrono::ceil<milliseconds>(end - now).count());
}

GracePeriods::GracePeriods(TimePoint now, const Covers& covers, std::uint32_t drift_ppm) {
    for (std::size_t bucket = 0; bucket < bucket_count; ++bucket) {
        const std::uint32_t cover_ms = 1000U * covers[bucket];
        ends_[bucket] =
            cover_ms == 0 ? now : now + milliseconds(election::promise_ms(cover_ms, drift_ppm));
    }
}

std::uint32_t GracePeriods::left_ms(TimePoint now, std::size_t bucket) const {
    return ms_until(now, ends_[bucket]);
}

GraceLeft GracePeriods::left(TimePoint now) const {
    GraceLeft result;
    for (std::size_t bucket = 0; bucket < bucket_count; ++bucket)
        result.ms[bucket] = left_ms(now, bucket);
    return result;
}

std::uint32_t GracePeriods::longest_ms(TimePoint now) const {
    return ms_until(now, *std::ranges::max_element(ends_));
}

TimePoint GracePeriods::next_end(TimePoint time) const {
    TimePoint next = never;
    for (const TimePoint end : ends_)
        if (end > time)
            next = std::min(next, end);
    return next;
}

void GracePeriods::shorten(TimePoint now, const GraceLeft& inherited) {
    for (std::size_t bucket = 0; bucket < bucket_count; ++bucket)
        ends_[bucket] = std::min(ends_[bucket], now + milliseconds(inherited.ms[bucket]));
}

}  // namespace muster::locks
