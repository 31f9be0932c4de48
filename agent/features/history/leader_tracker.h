// LeaderTracker decides what the history records about the leader of a cluster without voters
// (docs/internals/events.md, "A leader without voters"). Pure.
//
// Clients that watch `all` do not get `unfenced-leader`, and would see holes in their sequence
// numbers. So that event is recorded only on request. Without one, the history still names each new
// leader, in the payload of the member change that made it the leader.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "agent/features/history/change.h"

namespace muster::history {

class LeaderTracker {
public:
    struct View {
        Bytes leader;  // empty with voters, and while the agent looks for its cluster
        bool is_self = false;
        bool is_leaving = false;  // this agent is; never set with voters
    };

    // Starts recording `unfenced-leader`, beginning with the current leader.
    void request() { is_requested_ = true; }
    // Like request(), but records the current leader even if it has been recorded before.
    void request_again();
    // Records that this agent's address has changed, which counts as a join.
    void note_own_move() { has_join_ = true; }
    // Returns the leader that poll() has last reported, or an empty string if there is none now.
    const Bytes& recorded() const { return recorded_; }

    // Takes the leader that a restarted agent expects while it looks for its cluster, which is the
    // last one that its history has named. If it finds another, annotate() names that.
    void expect(const Bytes& leader) { expected_ = leader; }
    // Takes the member changes of one input of the node, which have led to `view`. If the leader is
    // new, names it in one of them.
    void annotate(const View& view, std::span<Change> changes);
    // Returns the `unfenced-leader` event that is due, if any. `refutations` counts this agent's.
    std::optional<Change> poll(const View& view, std::uint64_t refutations);

private:
    void annotate_first(const View& view, std::span<Change> changes) const;

    bool is_requested_ = false;
    Bytes expected_;
    std::optional<Bytes> annotated_;  // nullopt until the first leader, which is not a change
    Bytes recorded_;
    bool has_join_ = false;  // since the last poll()
    bool has_reported_no_leader_ = false;
    std::uint64_t refutations_ = 0;
};

}  // namespace muster::history
