// LockEvent is a change in a hold of one of this agent's clients (docs/internals/events.md, "Lock
// events").
#pragma once

#include <cstdint>
#include <string_view>

#include "agent/features/history/change.h"

namespace muster::history {

// The reasons of `lock-lost`.
inline constexpr std::string_view lock_expired = "expired";          // the client stopped renewing
inline constexpr std::string_view lock_unavailable = "unavailable";  // no leader answered in time
inline constexpr std::string_view lock_revoked = "revoked";          // the leader refused a renewal
// The reason of a `lock-released` that ends a kept hold.
inline constexpr std::string_view lock_unlocked = "unlocked";

struct LockEvent {
    Kind kind = Kind::LockAcquired;
    Bytes name = {};
    std::uint64_t token = 0;
    std::uint64_t slot = 0;
    std::string_view reason = {};  // one of the constants above, or empty
};

// `omitted` counts the earlier acquisitions of this lock that are not in the history.
Change change_of(const LockEvent& event, std::uint64_t omitted = 0);

}  // namespace muster::history
