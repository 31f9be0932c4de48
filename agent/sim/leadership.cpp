#include "agent/sim/leadership.h"

#include <algorithm>

namespace muster::sim {

namespace {

constexpr Duration leader_look_interval = std::chrono::milliseconds(10);

}  // namespace

Leadership::Leadership(World& world, std::size_t voters) : world_(world) {
    times_.voters = voters;
    if (voters > 0) {
        world_.after(leader_look_interval, [this] { look(); });
    }
}

void Leadership::begin() {
    times_ = {.voters = times_.voters};
    last_ = leader();
    without_ = Duration::zero();
}

// The highest term wins, because a deposed leader may briefly be unaware of its successor.
std::optional<HostId> Leadership::leader() const {
    std::optional<HostId> leader;
    election::Term newest = 0;
    for (HostId host = 0; host < times_.voters; ++host) {
        if (!world_.running(host)) {
            continue;
        }
        const auto view = world_.leader(host);
        if (view.self && view.term >= newest) {
            leader = host;
            newest = *view.term;
        }
    }
    return leader;
}

void Leadership::look() {
    world_.after(leader_look_interval, [this] { look(); });
    const std::optional<HostId> now = leader();
    if (!now) {
        without_ += leader_look_interval;
        times_.in_all += leader_look_interval;
        times_.longest = std::max(times_.longest, without_);
        return;
    }
    without_ = Duration::zero();
    times_.changes += last_ && last_ != now ? 1U : 0U;
    last_ = now;
}

}  // namespace muster::sim
