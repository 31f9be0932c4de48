// HeapTrimmer returns free heap memory to the kernel shortly after a large push/pull. Encoding and
// merging a state takes about 400 bytes per member, which glibc would otherwise keep resident.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include "swim/base/time.h"
#include "swim/output.h"

namespace muster {

class HeapTrimmer {
public:
    // Schedules a trim if `output` sends a large state.
    void on_output(TimePoint now, const swim::Output& output);
    TimePoint next_deadline() const { return trim_at_; }
    void tick(TimePoint now);

private:
    TimePoint trim_at_ = never;
};

}  // namespace muster
