// A note records which leader this agent reports from then on, so that a view of the past can
// repeat it. The events cannot tell: a follower has no event for a leader that is gone, and a
// non-voter has none for a lost quorum. Notes also mark the stages of a run. Pure.
//
// A note reaches the journal as a Change, which keeps it in order with the real changes. It gets no
// sequence number, and no hook or client receives it.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/features/history/change.h"

namespace muster::history {

struct LeaderNote {
    // These numbers are stored on disk.
    enum class State : std::uint8_t {
        Starting,  // precedes each Kind::Start, so that no note outlasts its run
        Known,
        Stopped,  // the agent has exited without a crash
        Looked,   // it is no longer looking for its cluster (is_looking())
        Resumed,  // it was frozen until now, for `term` nanoseconds
    };
    State state = State::Starting;
    Bytes leader = {};       // empty if there is none
    std::uint64_t term = 0;  // 0 without voters

    bool operator==(const LeaderNote&) const = default;
};

// The fingerprint of a PastRing before State::Looked, when every ring is empty.
inline constexpr std::uint64_t ring_not_built = 0;

Change change_of(const LeaderNote& note);
// Returns nullopt if `change` is a real change.
std::optional<LeaderNote> leader_note_in(const Change& change);

}  // namespace muster::history
