// GracePeriods is the time for which a new leader grants nothing in each bucket, because leases of
// its predecessors may still be valid there (docs/internals/locks.md, rule 10).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "agent/features/locks/extension.h"
#include "swim/base/time.h"

namespace muster::locks {

// The milliseconds that remain of each bucket's grace period.
struct GraceLeft {
    std::array<std::uint32_t, bucket_count> ms{};
    bool operator==(const GraceLeft&) const = default;
};

// Returns the milliseconds from `now` to `end`, rounded up, or 0 if `end` has passed.
std::uint32_t ms_until(TimePoint now, TimePoint end);

class GracePeriods {
public:
    // Starts the periods. `now` must not be before the leader acquired its lease.
    GracePeriods(TimePoint now, const Covers& covers, std::uint32_t drift_ppm);

    bool running(TimePoint now, std::size_t bucket) const { return now < ends_[bucket]; }
    std::uint32_t left_ms(TimePoint now, std::size_t bucket) const;
    GraceLeft left(TimePoint now) const;
    // Returns the time until the last period ends.
    std::uint32_t longest_ms(TimePoint now) const;
    // Returns the first end after `time`, or `never`.
    TimePoint next_end(TimePoint time) const;

    // Shortens each period to what the previous leader had left of its own (rule 14).
    void shorten(TimePoint now, const GraceLeft& inherited);

private:
    std::array<TimePoint, bucket_count> ends_{};
};

}  // namespace muster::locks
