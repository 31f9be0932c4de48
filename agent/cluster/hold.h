// Value types that describe a hold (docs/internals/detection.md, "Held out").
#pragma once

#include <cstdint>

namespace muster::cluster {

// The numbers are sent on the wire.
enum class HoldReason : std::uint8_t {
    Returned = 0,   // it failed and returned without restarting
    Degraded = 1,   // it keeps refuting suspicions
    CrashLoop = 2,  // it keeps restarting
};

}  // namespace muster::cluster
