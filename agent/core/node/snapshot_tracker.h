// SnapshotTracker records which parts of the snapshot (agent/core/node/snapshot.h) have changed
// since it was last taken.
//
// It records names instead of values. A member that changes a hundred times between two writes
// takes one entry, so the backlog behind a slow disk is bounded by the number of members. Pure.
#pragma once

#include <functional>
#include <set>

#include "agent/core/election/ids.h"
#include "agent/core/node/snapshot.h"

namespace muster {

class SnapshotTracker {
public:
    // The parts of the node's own state whose changes are detected by comparison.
    struct Counters {
        cluster::Clocks clocks;
        std::uint32_t incarnation = 0;
        std::uint64_t events_revision = 0;
        std::uint64_t missed_events = 0;
        cluster::LamportTime min_event_time = 0;
        election::LastTerm last_term = {};
        Bytes absent_voters = {};
        bool operator==(const Counters&) const = default;
    };

    // Pass `enabled` only if take() is called regularly. A disabled tracker records no names,
    // because they would accumulate without limit.
    explicit SnapshotTracker(bool enabled) : enabled_(enabled) {}

    // Records that a member has changed or has been removed.
    void mark_member_dirty(BytesView member);
    // Records that only the tags of a member have changed.
    void mark_tags_dirty(BytesView member);
    // Records a change to the node's own state that Counters does not cover.
    void mark_self_dirty() { self_dirty_ = true; }

    // Returns true if anything has changed since the last take().
    bool is_dirty(const Counters& counters) const {
        return enabled_ && (self_dirty_ || !dirty_members_.empty() || counters != taken_);
    }

    // Returns true if nothing has changed since the last take() except for a few user events and
    // tags of other members. A restart recovers those from the journal and from the peers.
    bool can_wait(const Counters& counters) const;

    // Returns the names of the changed members and marks everything as clean.
    std::set<Bytes, std::less<>> take(const Counters& counters);

private:
    void add(BytesView member);

    bool enabled_;
    std::set<Bytes, std::less<>> dirty_members_;
    bool has_member_changes_ = false;  // other than of tags
    std::uint64_t tag_changes_ = 0;
    bool self_dirty_ = true;  // the first snapshot is always written
    Counters taken_;
};

}  // namespace muster
