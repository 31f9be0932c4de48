// Rings holds one Tracker (agent/core/ring/tracker.h) for each of an agent's rings and forwards
// membership changes to all of them. It performs no I/O and is not thread-safe.
#pragma once

#include <vector>

#include "agent/core/ring/tracker.h"

namespace muster::ring {

class Rings {
public:
    // Adds the built-in default_ring, unless `configs` has a ring of that name.
    // REQUIRES: the rings are valid, have distinct names and number at most max_rings.
    Rings(std::vector<RingConfig> configs, TimePoint start_time);

    // Replaces the list of rings, and adds default_ring like the constructor. A ring whose options
    // are the same keeps its state. Report all members again before the next tick(), which fills
    // the new rings at once.
    void configure(const std::vector<RingConfig>& configs, TimePoint now);

    // Reports a member's current state to every ring. `tags` is read only for Eligible and
    // HeldOut.
    void update_member(TimePoint now, BytesView name, Eligibility eligibility,
                       const cluster::Tags& tags, bool drained);
    // See Tracker::note_instance(). `member` is null once the member is no longer listed.
    void update_address(BytesView name, const Endpoint* member, const cluster::Tags& tags);
    // Keeps all rings empty until on_join_finished() is called. An agent that has not joined yet
    // knows only itself and would otherwise own every key.
    void wait_for_join() { waiting_for_join_ = true; }
    bool waits_for_join() const { return waiting_for_join_; }
    // Call when this agent has a view of its cluster, and at its first join.
    void on_join_finished();

    void tick(TimePoint now, std::vector<Change>& ring_changes);
    TimePoint next_deadline() const;

    // Returns the trackers in configuration order. A built-in default_ring comes last.
    const std::vector<Tracker>& all() const { return trackers_; }
    const Tracker* find(BytesView name) const;
    void check(TimePoint now) const;

private:
    std::vector<Tracker> trackers_;
    bool waiting_for_join_ = false;
};

}  // namespace muster::ring
