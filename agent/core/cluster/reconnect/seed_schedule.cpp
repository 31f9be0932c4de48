#include "agent/core/cluster/reconnect/seed_schedule.h"

#include "agent/core/cluster/reconnect/backoff.h"
#include "agent/core/cluster/reconnect/reconnect_list.h"

namespace muster::cluster {

void SeedSchedule::start(TimePoint now) {
    started_ = true;
    needed_since_ = now;
    last_ = now;
}

bool SeedSchedule::needs_lookup() const {
    return any_unreachable_ || (joined_ ? missing_ > 0 : alive_ < 2);
}

// All agents see the change that triggers a lookup at about the same time. Start a jittered
// interval from it, so that they do not all contact the seeds at once.
void SeedSchedule::update(TimePoint now, bool was_needed) {
    if (needs_lookup() && !was_needed) {
        last_ = now;
        needed_since_ = now;
        tries_ = 0;
        jitter_ = draw_half_jitter(random_);
    }
}

void SeedSchedule::joined(TimePoint now) {
    const bool was_needed = needs_lookup();
    joined_ = true;
    update(now, was_needed);
}

void SeedSchedule::tried(TimePoint now, bool any_unreachable) {
    const bool was_needed = needs_lookup();
    any_unreachable_ = any_unreachable;
    update(now, was_needed);
}

void SeedSchedule::set_counts(TimePoint now, std::size_t alive, std::size_t missing) {
    const bool was_needed = needs_lookup();
    alive_ = alive;
    missing_ = missing;
    update(now, was_needed);
}

TimePoint SeedSchedule::next_deadline() const {
    if (!started_)
        return never;
    if (!needs_lookup()) {
        const RetryRange longest{.first = config_.seed_retry_max, .max = config_.retry_max};
        return last_ + apply_jitter(retry_interval(longest, /*tries=*/0, alive_), jitter_);
    }
    if (!joined_ && tries_ == 0)
        return last_;
    // A lone agent that has not begun to back off uses the shortest interval.
    const unsigned doublings =
        alive_ <= 1 && missing_ <= max_eager_members && tries_ == 1 ? 0 : tries_;
    const Duration alone =
        retry_interval({.first = config_.retry_first, .max = config_.seed_retry_max}, doublings, 1);
    const Duration interval =
        retry_interval({.first = alone, .max = config_.retry_max}, /*tries=*/0, alive_);
    return last_ + apply_jitter(interval, jitter_);
}

bool SeedSchedule::tick(TimePoint now) {
    if (now < next_deadline())
        return false;
    last_ = now;
    // An agent that is alone does not back off at first, unless its cluster is large. After a power
    // cut, the seeds may start later than it, and the members may have new addresses.
    const bool is_eager =
        alive_ <= 1 && missing_ <= max_eager_members && now - needed_since_ < eager_retry_period;
    tries_ = is_eager ? 1 : tries_ + 1;
    jitter_ = draw_half_jitter(random_);
    return true;
}

}  // namespace muster::cluster
