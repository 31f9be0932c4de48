// Clock is the local clock of a simulated host. A node sees only this clock, never world time. Each
// clock has its own offset and rate, and can jump forward. Like the agent's real clock, it never
// goes backwards.
//
// It uses only integer arithmetic, so results are identical on every machine and in every build.
#pragma once

#include <cstdint>

#include "swim/base/assert.h"
#include "swim/base/time.h"

namespace muster::sim {

// How much faster than world time a clock runs, in parts per billion. Negative values are slower. A
// typical quartz oscillator is off by about 50,000, and a poor one in the heat by 500,000.
using DriftPpb = std::int64_t;
inline constexpr DriftPpb drift_max =
    100'000'000;  // 10%, the most that whole nodes are tested with

class Clock {
public:
    Clock() = default;
    explicit Clock(Duration ahead) : local_(TimePoint() + ahead) {}

    // Returns the local time at world time `world`:
    //
    //     local_ + floor((world - world_) * (1 + drift))
    //
    // REQUIRES: `world` is not before the last set_drift() or leap().
    TimePoint local(TimePoint world) const {
        return local_ + Duration(floor_scaled((world - world_).count(), rate(), billion));
    }

    // Returns the earliest world time at which the clock reads at least `local`. If the clock had
    // reached `local` by the last set_drift() or leap(), returns the time of that call.
    TimePoint world(TimePoint local) const {
        if (local == never)
            return never;
        if (local <= local_)
            return world_;
        return world_ + Duration(-floor_scaled(-(local - local_).count(), billion, rate()));
    }

    DriftPpb drift() const { return drift_; }
    // Changes the rate from `now` on. REQUIRES: |drift| < 100%
    void set_drift(TimePoint now, DriftPpb drift) {
        MUSTER_ASSERT(drift > -billion && drift < billion);
        rebase(now);
        drift_ = drift;
    }
    // Jumps forward. REQUIRES: by >= 0
    void leap(TimePoint now, Duration by) {
        MUSTER_ASSERT(by >= Duration::zero());
        rebase(now);
        local_ += by;
    }

private:
    static constexpr std::int64_t billion = 1'000'000'000;

    std::int64_t rate() const { return billion + drift_; }

    // Returns floor(value * numerator / denominator). REQUIRES: denominator > 0
    static std::int64_t floor_scaled(std::int64_t value, std::int64_t numerator,
                                     std::int64_t denominator) {
        __extension__ using Wide = __int128;
        const Wide product = static_cast<Wide>(value) * numerator;
        const Wide quotient = product / denominator;
        return static_cast<std::int64_t>(product % denominator < 0 ? quotient - 1 : quotient);
    }

    void rebase(TimePoint now) {
        local_ = local(now);
        world_ = now;
    }

    TimePoint world_{};  // world time of the last adjustment
    TimePoint local_{};  // local time of the last adjustment
    DriftPpb drift_ = 0;
};

}  // namespace muster::sim
