#include "agent/sim/leadership.h"

#include <algorithm>

namespace muster::sim {

namespace {

constexpr Duration leader_sample_interval = std::chrono::milliseconds(10);

}  // namespace

LeaderMonitor::LeaderMonitor(World& world, std::size_t voters) : world_(world) {
    times_.voters = voters;
    if (voters > 0)
        world_.after(leader_sample_interval, [this] { sample(); });
}

void LeaderMonitor::begin() {
    times_ = {.voters = times_.voters};
    last_ = leader();
    current_gap_ = Duration::zero();
}

// The highest term wins, because a deposed leader may briefly be unaware of its successor.
std::optional<HostId> LeaderMonitor::leader() const {
    std::optional<HostId> leader;
    election::Term newest = 0;
    for (HostId host = 0; host < times_.voters; ++host) {
        if (!world_.running(host))
            continue;
        const auto view = world_.leader(host);
        if (view.self && view.term >= newest) {
            leader = host;
            newest = *view.term;
        }
    }
    return leader;
}

void LeaderMonitor::sample() {
    world_.after(leader_sample_interval, [this] { sample(); });
    const std::optional<HostId> current = leader();
    if (!current) {
        current_gap_ += leader_sample_interval;
        times_.total += leader_sample_interval;
        times_.longest = std::max(times_.longest, current_gap_);
        return;
    }
    current_gap_ = Duration::zero();
    times_.changes += last_ && last_ != current ? 1U : 0U;
    last_ = current;
}

}  // namespace muster::sim
