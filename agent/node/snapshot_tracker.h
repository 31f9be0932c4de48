// SnapshotTracker records which parts of the snapshot (agent/node/snapshot.h) have changed since it
// was last taken.
//
// It records names instead of values. A member that changes a hundred times between two writes
// takes one entry, so the backlog behind a slow disk is bounded by the number of members. Pure.
#pragma once

#include <functional>
#include <set>
#include <vector>

#include "agent/node/snapshot.h"

namespace muster {

class Remembering {
public:
    // The parts of the node's own state whose changes are detected by comparison.
    struct Own {
        cluster::Clocks clocks;
        std::uint32_t incarnation = 0;
        bool operator==(const Own&) const = default;
    };

    // Pass `enabled` only if take() is called regularly. A disabled tracker records no names,
    // because they would accumulate without limit.
    explicit Remembering(bool wanted) : wanted_(wanted) {}

    // Records that a member has changed or has been removed.
    void note(BytesView member);
    // Records a change to the node's own state that Counters does not cover.
    void note_own() { noted_own_ = true; }

    // Returns true if anything has changed since the last take().
    bool pending(const Own& own) const {
        return wanted_ && (noted_own_ || !members_.empty() || own != taken_);
    }

    // Returns the names of the changed members and marks everything as clean.
    std::set<Bytes, std::less<>> take(const Own& own);

private:
    bool wanted_;
    std::set<Bytes, std::less<>> members_;
    bool noted_own_ = true;  // the first snapshot is always written
    Own taken_;
};

}  // namespace muster
