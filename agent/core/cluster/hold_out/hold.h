// Value types that describe a hold (docs/internals/detection.md, "Held out").
#pragma once

#include <cstdint>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::cluster {

// The numbers are sent on the wire.
enum class HoldReason : std::uint8_t {
    Returned = 0,   // it keeps failing and returning without a restart
    Degraded = 1,   // it keeps refuting suspicions
    CrashLoop = 2,  // it keeps restarting
};

// Returns a clause about the held-out member, such as "it keeps restarting (crash loop)".
inline const char* describe(HoldReason reason) {
    switch (reason) {
        case HoldReason::Degraded:
            return "it keeps refuting suspicions, which indicates packet loss";
        case HoldReason::CrashLoop:
            return "it keeps restarting (crash loop)";
        case HoldReason::Returned:
            break;
    }
    return "it keeps failing and returning without a restart";
}

// The hold that other members have placed on this agent.
struct OwnHold {
    HoldReason reason = HoldReason::Returned;
    TimePoint until{};            // when it ends, unless this agent is suspected again
    std::vector<Bytes> watchers;  // the members that reported it
};

}  // namespace muster::cluster
