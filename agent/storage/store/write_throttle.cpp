#include "agent/storage/store/write_throttle.h"

#include <algorithm>

namespace muster::store {

namespace {

constexpr Duration min_write_interval = std::chrono::milliseconds(500);
constexpr Duration backoff_first = std::chrono::seconds(1);
constexpr Duration backoff_max = std::chrono::minutes(1);

}  // namespace

void WriteThrottle::mark_dirty(TimePoint now) {
    dirty_ = true;
    if (!in_progress_ && due_ == never)
        schedule(now, min_write_interval);
}

void WriteThrottle::defer(TimePoint now) {
    deferred_until_ = std::min(deferred_until_, now + max_deferral);
}

void WriteThrottle::expedite(TimePoint now) {
    dirty_ = true;
    urgent_ = true;
    if (!in_progress_)
        due_ = now;
}

void WriteThrottle::schedule(TimePoint now, Duration after) {
    due_ = urgent_ || started_at_ == TimePoint::min() ? now : std::max(now, started_at_ + after);
}

void WriteThrottle::on_start(TimePoint now) {
    started_at_ = now;
    due_ = never;
    deferred_until_ = never;
    dirty_ = false;
    urgent_ = false;
    in_progress_ = true;
}

void WriteThrottle::on_success(TimePoint now) {
    in_progress_ = false;
    needs_full_write_ = false;
    backoff_ = Duration::zero();
    if (dirty_)
        schedule(now, min_write_interval);
}

void WriteThrottle::on_failure(TimePoint now) {
    in_progress_ = false;
    needs_full_write_ = true;
    dirty_ = true;
    backoff_ = backoff_ == Duration::zero() ? backoff_first : std::min(backoff_ * 2, backoff_max);
    due_ = urgent_ ? now : now + backoff_;
}

}  // namespace muster::store
