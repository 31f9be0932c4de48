// Views tracks which members each member reports as alive, and counts the pairs with a wrong view.
// Suspicions do not count, because a lossy network always has some.
#pragma once

#include <vector>

#include "agent/sim/event_queue.h"

namespace muster::experiments {

class Views {
public:
    explicit Views(std::size_t members)
        : runs_(members), lists_(members, std::vector<bool>(members)) {}

    // Records that a process has started with an empty view, or has exited.
    void set_runs(sim::HostId host, bool runs) {
        wrong_ -= wrong_pairs_with(host);
        runs_[host] = runs;
        lists_[host].assign(runs_.size(), false);
        wrong_ += wrong_pairs_with(host);
    }
    void report(sim::HostId observer, sim::HostId subject, bool alive) {
        wrong_ -= is_wrong(observer, subject);
        lists_[observer][subject] = alive;
        wrong_ += is_wrong(observer, subject);
    }
    bool runs(sim::HostId host) const { return runs_[host]; }
    bool agree() const { return wrong_ == 0; }

private:
    unsigned is_wrong(sim::HostId observer, sim::HostId subject) const {
        return runs_[observer] && lists_[observer][subject] != runs_[subject] ? 1 : 0;
    }
    std::size_t wrong_pairs_with(sim::HostId host) const {
        std::size_t pairs = 0;
        for (sim::HostId other = 0; other < runs_.size(); ++other)
            pairs += is_wrong(host, other) + (other == host ? 0 : is_wrong(other, host));
        return pairs;
    }

    std::vector<bool> runs_;
    std::vector<std::vector<bool>> lists_;
    std::size_t wrong_ = 0;
};

}  // namespace muster::experiments
