#include "agent/features/services/damper.h"

#include <algorithm>

namespace muster::services {

TimePoint Damper::Series::release_time() const {
    if (!damped)
        return never;
    Duration delay = min_up_delay;
    for (std::uint32_t i = undamped_failures + 1; i < failures && delay < max_up_delay; ++i)
        delay *= 2;
    return failed_at + std::min(delay, max_up_delay);
}

void Damper::on_change(TimePoint now, const InstanceName& name, bool passing) {
    if (passing) {
        if (const auto found = series_.find(name); found != series_.end())
            found->second.up_since = now;
        return;
    }
    std::erase_if(
        series_, [now](const auto& each) { return now - each.second.failed_at >= damping_window; });
    Series& current = series_[name];
    if (current.damped)
        return;
    current.failures = now - current.up_since >= stable_period ? 1 : current.failures + 1;
    current.failed_at = now;
    current.damped = current.failures > undamped_failures;
}

void Damper::release(TimePoint now, const InstanceName& name) {
    if (const auto found = series_.find(name); found != series_.end() && found->second.damped) {
        found->second.damped = false;
        found->second.up_since = now;
    }
}

void Damper::expire(TimePoint now) {
    for (const auto& [name, each] : series_)
        if (now >= each.release_time())
            release(now, name);
}

TimePoint Damper::next_deadline() const {
    TimePoint next = never;
    for (const auto& [name, each] : series_)
        next = std::min(next, each.release_time());
    return next;
}

Damper::Series Damper::series(const InstanceName& name) const {
    const auto found = series_.find(name);
    return found != series_.end() ? found->second : Series();
}

}  // namespace muster::services
