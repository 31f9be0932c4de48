// HeapTrimmer returns free heap memory to the kernel, which glibc would otherwise keep resident. It
// runs soon after startup, then every ten minutes, and shortly after a large push/pull. Encoding
// and merging a state takes about 400 bytes per member.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include "swim/base/time.h"
#include "swim/output.h"

namespace muster {

class HeapTrimmer {
public:
    // The first trim is when the join is usually over.
    void start(TimePoint now) { trim_at_ = now + std::chrono::seconds(15); }
    // Schedules a trim if `output` sends a large state.
    void on_output(TimePoint now, const swim::Output& output);
    TimePoint next_deadline() const { return trim_at_; }
    void tick(TimePoint now);

private:
    TimePoint trim_at_ = never;
};

}  // namespace muster
