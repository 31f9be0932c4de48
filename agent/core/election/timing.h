// The election's durations, derived from the lease L and the bound rho on clock drift. A promise
// lasts
//
//     P = ceil(L * (1 + rho) / (1 - rho)) + 1 ms
//
// The leader counts L from before it sent the Append. The voter counts P from when it handled it.
// Each clock runs at a rate within [1 - rho, 1 + rho] of true time, so a promise outlasts the lease
// that depends on it for any two clocks. Allowing for drift on only one side would make P too
// short.
//
// L and rho are part of the replicated record, not of a node's configuration. Otherwise a node that
// is configured with a shorter lease would vote while the old leader's longer lease is still valid.
#pragma once

#include <cstdint>

#include "swim/base/time.h"

namespace muster::election {

struct Timing {
    std::uint32_t lease_ms = 800;
    std::uint32_t spread_ms = 300;    // J: candidates spread their first attempts over this time
    std::uint32_t drift_ppm = 10000;  // rho
};

inline constexpr Timing standard_timing{};
inline constexpr Timing steady_timing{5000, 2000, 10000};
inline constexpr Timing fast_timing{150, 150, 10000};

// Limits on the values in a record. Without them, a promise could be made to last forever.
inline constexpr std::uint32_t min_lease_ms = 8;
inline constexpr std::uint32_t max_lease_ms = 60000;
inline constexpr std::uint32_t max_drift_ppm = 200000;

// REQUIRES: drift_ppm <= max_drift_ppm
constexpr std::uint32_t promise_ms(std::uint32_t lease_ms, std::uint32_t drift_ppm) {
    const std::uint64_t above = std::uint64_t{lease_ms} * (1000000U + drift_ppm);
    const std::uint64_t below = 1000000U - drift_ppm;
    return static_cast<std::uint32_t>((above + below - 1) / below + 1);
}

inline constexpr std::uint32_t max_promise_ms = promise_ms(max_lease_ms, max_drift_ppm);

// Returns H, the interval at which a leader renews its lease.
constexpr Duration renewal_interval(std::uint32_t lease_ms) {
    return std::chrono::milliseconds(lease_ms) / 8;
}

}  // namespace muster::election
