// DelayedJoins holds back the streams of `muster join` until both sides have the same key. Either
// may have missed a key change, and could not decrypt the other's stream. Pure.
#pragma once

#include <map>
#include <vector>

#include "swim/output.h"

namespace muster::hosts {

class DelayedJoins {
public:
    static constexpr Duration max_delay = std::chrono::seconds(3);

    void delay(TimePoint now, const Endpoint& peer) {
        until_.emplace(peer.plain(), now + max_delay);
    }
    void release(const Endpoint& peer) { until_.erase(peer.plain()); }
    bool is_delayed(const Endpoint& peer) const { return until_.contains(peer.plain()); }
    // Takes the push/pulls that must wait out of `opens`, and adds those that have waited.
    void filter(TimePoint now, std::vector<swim::StreamOpen>& opens);
    TimePoint next_deadline() const;

private:
    std::map<Endpoint, TimePoint> until_;
    std::vector<swim::StreamOpen> held_;
};

}  // namespace muster::hosts
