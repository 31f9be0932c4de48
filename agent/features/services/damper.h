// Damper delays the return of an instance that keeps failing (docs/internals/checks.md, "Damping").
// Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "agent/features/services/instance.h"
#include "swim/base/time.h"

namespace muster::services {

// This many failures in a series cause no delay.
inline constexpr std::uint32_t undamped_failures = 2;
// The delay doubles with each further failure.
inline constexpr Duration min_up_delay = std::chrono::seconds(2);
inline constexpr Duration max_up_delay = std::chrono::seconds(60);
// A series ends once the instance has been up for stable_period, or has had no new failure for
// damping_window.
inline constexpr Duration stable_period = std::chrono::seconds(20);
inline constexpr Duration damping_window = std::chrono::minutes(5);

class Damper {
public:
    struct Series {
        std::uint32_t failures = 0;
        TimePoint failed_at = {};  // of the last failure
        TimePoint up_since = {};
        bool damped = false;

        // Returns when the delay ends, or `never` if the instance is not damped.
        TimePoint release_time() const;
        bool operator==(const Series&) const = default;
    };

    // Call when a check starts to pass or to fail. Failures during a delay do not count.
    void on_change(TimePoint now, const InstanceName& name, bool passing);
    // Ends the instance's delay, but not its series.
    void release(TimePoint now, const InstanceName& name);
    // Ends the instance's delay and its series.
    void forget(const InstanceName& name) { series_.erase(name); }
    void restore(const InstanceName& name, const Series& series) { series_[name] = series; }

    // Ends the delays that are over.
    void expire(TimePoint now);
    TimePoint next_deadline() const;

    // Returns an empty series if the instance has none.
    Series series(const InstanceName& name) const;

private:
    std::map<InstanceName, Series> series_;  // also of attached instances that have vanished
};

}  // namespace muster::services
