// WriteThrottle decides when to write the snapshot. The first write after a quiet period is due at
// once. Later ones run one at a time, at most twice a second, with exponential backoff after a
// failure. Pure.
//
//     dirty  ->  due (at least 500 ms after the last start)  ->  in progress  ->  finished
#pragma once

#include "swim/base/time.h"

namespace muster {

class WritePace {
public:
    // Records that there is something to write.
    void wanted(TimePoint now);
    // Returns when the next write should start, or `never` if none is scheduled.
    TimePoint due() const { return due_; }
    // The caller reports the start and the result of each write.
    void began(TimePoint now);
    void stored(TimePoint now);
    void failed(TimePoint now);

    // Returns true if the next write must be a full snapshot. The last write failed or still may,
    // so the file's contents are unknown.
    bool whole() const { return whole_ || under_way_; }
    bool under_way() const { return under_way_; }

private:
    void schedule(TimePoint now, Duration after);

    TimePoint due_ = never;
    TimePoint began_ = TimePoint::min();
    bool wanted_ = false;
    bool under_way_ = false;
    bool whole_ = false;
    Duration backoff_{};
};

}  // namespace muster
