// Why a node leaves. The other members see no difference.
#pragma once

#include <cstdint>

namespace muster {

enum class LeaveKind : std::uint8_t {
    Stop,       // its agent or host is shutting down, so its next run looks for its members
    Requested,  // `muster leave`: its next run stays out, unless it has seeds or an identity
    ForGood,    // like Requested, and a voter asks to be replaced
};

}  // namespace muster
