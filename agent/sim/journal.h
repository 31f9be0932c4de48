// Journal is a simulated host's history. It numbers the changes as the agent's journal does, but
// keeps only the user events, which are all that a start passes to the node.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <vector>

#include "agent/core/node/effects.h"
#include "agent/core/node/snapshot.h"

namespace muster::sim {

class Journal {
public:
    void record(const Effects& effects) {
        newest_ += effects.events.size() + effects.conflicts.size() + effects.leadership.size() +
                   effects.ring_changes.size();
        for (const cluster::IncomingEvent& event : effects.user_events) {
            events_.push_back(event);
            seqs_.push_back(++newest_);
            if (events_.size() > max_loaded_events) {
                events_.pop_front();
                seqs_.pop_front();
            }
        }
    }

    // Gives the snapshot what the agent loads at a start.
    void load(Snapshot& snapshot) const {
        const auto is_early = [this](std::uint64_t seq) { return seq + late_changes <= newest_; };
        snapshot.delivered_events.assign_range(events_);
        snapshot.early_events = static_cast<std::size_t>(std::ranges::count_if(seqs_, is_early));
    }

    const std::deque<cluster::IncomingEvent>& user_events() const { return events_; }

private:
    // These limits are those of journal::Journal::scan().
    static constexpr std::size_t max_loaded_events = 1024;
    static constexpr std::uint64_t late_changes = 1000;

    std::deque<cluster::IncomingEvent> events_;  // the latest ones
    std::deque<std::uint64_t> seqs_;             // of those
    std::uint64_t newest_ = 0;
};

}  // namespace muster::sim
