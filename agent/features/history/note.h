// A note records what a view of the past needs and the changes do not tell: the leader that this
// agent reports, and the stages of its run. A follower has no event for a leader that is gone, for
// example. Notes get no sequence number, and no hook or client receives them. Pure.
#pragma once

#include <cstdint>

#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::history {

// These numbers are stored on disk.
enum class NoteKind : std::uint8_t {
    Starting,  // precedes each Kind::Start, so that no note outlasts its run
    Leader,    // the agent reports `leader` from now on
    Stopped,   // the agent has exited without a crash
    Looked,    // it is no longer looking for its cluster (is_looking())
    Resumed,   // it was frozen for `stall`, until now
    Unlisted,  // it is looking, and lists no member of its previous run, as after `muster leave`
};

struct Note {
    NoteKind kind = NoteKind::Starting;
    Bytes leader = {};       // empty if there is none
    std::uint64_t term = 0;  // 0 without voters
    Duration stall = {};
    std::int64_t wall_ns = 0;  // set by the journal

    bool operator==(const Note&) const = default;
};

// The fingerprint of a PastRing before NoteKind::Looked, when every ring is empty.
inline constexpr std::uint64_t ring_not_built = 0;

}  // namespace muster::history
