// Exponential backoff with jitter, for ReconnectList and SeedSchedule (docs/internals/detection.md,
// "Reconnecting").
#pragma once

#include <cstddef>
#include <cstdint>

#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::cluster {

struct RetryRange {
    Duration first{};
    Duration max{};
};

// Returns min(max, first * 2^tries * alive).
//
// Every live member retries, so the interval scales with their number. Otherwise 1,000 agents would
// ping a dead address 500 times a second.
Duration retry_interval(RetryRange range, unsigned tries, std::size_t alive);

// Returns a random fraction in [0, 0.5), in units of 2^-16.
std::uint16_t draw_half_jitter(Random& random);
// Returns a random fraction in [0, 1), in units of 2^-16. Use it when all agents start retrying at
// the same time, so that their attempts cover the whole interval.
std::uint16_t draw_full_jitter(Random& random);

// Returns interval * (1 - jitter / 2^16), which is in (0, interval].
Duration apply_jitter(Duration interval, std::uint16_t jitter);

}  // namespace muster::cluster
