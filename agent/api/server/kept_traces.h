// The last traces that were asked for at this agent, for whoever wants to see them again: the page,
// above all. A few, and of large clusters fewer. Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "agent/cluster/trace.h"

namespace muster::api {

struct KeptTrace {
    std::int64_t wall_ns = 0;  // when it was sent, since 1970
    std::vector<cluster::TraceNode> members;
};

class KeptTraces {
public:
    static constexpr std::size_t most = 8;
    static constexpr std::size_t most_members = 4096;  // of all but the newest

    void add(KeptTrace trace) {
        all_.push_front(std::move(trace));
        std::size_t members = 0;
        for (std::size_t i = 1; i < all_.size(); ++i) {
            members += all_[i].members.size();
            if (i == most || members > most_members)
                all_.resize(i);
        }
    }
    // The newest first.
    const std::deque<KeptTrace>& all() const { return all_; }

private:
    std::deque<KeptTrace> all_;
};

}  // namespace muster::api
