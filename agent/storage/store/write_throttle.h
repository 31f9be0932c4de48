// WriteThrottle decides when to write the snapshot. The first write after a quiet period is due at
// once. Later ones run one at a time, at most twice a second, with exponential backoff after a
// failure. A change that can wait is written with the next write, or after `max_deferral`. Pure.
//
//     dirty  ->  due (at least 500 ms after the last start)  ->  in progress  ->  finished
#pragma once

#include "swim/base/time.h"

namespace muster::store {

class WriteThrottle {
public:
    // Records that there is something to write.
    void mark_dirty(TimePoint now);
    // Records that there is something to write that can wait.
    void defer(TimePoint now);
    // Like mark_dirty(), but the next write skips the interval and the backoff, because a command
    // waits for it.
    void expedite(TimePoint now);
    // Returns when the next write should start, or `never` if none is scheduled.
    TimePoint due() const { return due_ != never || in_progress_ ? due_ : deferred_until_; }
    // The caller reports the start and the result of each write.
    void on_start(TimePoint now);
    void on_success(TimePoint now);
    void on_failure(TimePoint now);

    // Returns true if the next write must be a full snapshot. The last write failed or still may,
    // so the file's contents are unknown.
    bool needs_full_write() const { return needs_full_write_ || in_progress_; }
    bool in_progress() const { return in_progress_; }

    // Longer than the journal's deferral, so that one write usually covers the same events.
    static constexpr Duration max_deferral = std::chrono::seconds(15);

private:
    void schedule(TimePoint now, Duration after);

    TimePoint due_ = never;
    TimePoint deferred_until_ = never;
    TimePoint started_at_ = TimePoint::min();
    bool dirty_ = false;
    bool urgent_ = false;
    bool in_progress_ = false;
    bool needs_full_write_ = false;
    Duration backoff_{};
};

}  // namespace muster::store
