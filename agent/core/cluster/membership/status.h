// The member status that users see, with Serf's names (docs/protocol/serf.md section 10.1).
#pragma once

#include <cstdint>

#include "swim/base/lookup.h"

namespace muster::cluster {

enum class Status : std::uint8_t { None = 0, Alive = 1, Leaving = 2, Left = 3, Failed = 4 };

constexpr const char* to_string(Status status) {
    return enum_name(status, {"none", "alive", "leaving", "left", "failed"});
}

// Returns true if a member with this status can be contacted.
constexpr bool is_present(Status status) {
    return status == Status::Alive || status == Status::Leaving;
}

}  // namespace muster::cluster
