// A Lamport clock, which orders messages without synchronized time (docs/protocol/serf.md section
// 5).
//
// The clock advances only when a message is sent or received. It never goes back: it saturates at
// the maximum value, where Serf's clock wraps around to 0.
#pragma once

#include <cstdint>
#include <limits>

namespace muster::cluster {

using LamportTime = std::uint64_t;

// No clock reaches this value in normal operation. A timestamp with this value could never be
// superseded, so it is always rejected.
inline constexpr LamportTime max_lamport_time = std::numeric_limits<LamportTime>::max();

// Returns true if a clock at `clock` should accept the received timestamp `seen`. In normal
// operation a clock stays in the lower half of its range for over a thousand years. A timestamp in
// the upper half is accepted only if it is not far ahead of the clock. Otherwise one message could
// exhaust every clock in the cluster and block all further events, queries and intents.
constexpr bool is_credible(LamportTime clock, LamportTime seen) {
    constexpr LamportTime far = max_lamport_time / 2;
    constexpr LamportTime near = LamportTime{1} << 32U;
    return seen <= far || (seen != max_lamport_time && (seen <= clock || seen - clock <= near));
}

constexpr LamportTime after(LamportTime time) {
    return time == max_lamport_time ? time : time + 1;
}

// Returns the last used time of a clock whose next unused time is `time`.
constexpr LamportTime before(LamportTime time) {
    return time == 0 ? time : time - 1;
}

class LamportClock {
public:
    LamportTime time() const { return time_; }

    // Advances the clock and returns the new time.
    LamportTime increment() { return time_ = after(time_); }

    // Advances the clock past a received timestamp. An equal timestamp also advances it, because
    // that time is now used.
    void witness(LamportTime seen) {
        if (seen >= time_)
            time_ = after(seen);
    }

private:
    LamportTime time_ = 0;
};

}  // namespace muster::cluster
