// OwnHoldTracker decides from hold notices (agent/core/cluster/hold_out/hold_notice.h) whether the
// cluster holds this agent out. That takes a majority of its watchers, because an agent with a bad
// link holds out healthy members too. Pure.
#pragma once

#include <map>
#include <optional>

#include "agent/core/cluster/hold_out/hold.h"
#include "agent/core/cluster/hold_out/hold_notice.h"
#include "agent/core/cluster/membership/members.h"

namespace muster::cluster {

class OwnHoldTracker {
public:
    // Records a notice about this agent, unless its sender is not one of the watchers.
    void receive(TimePoint now, const HoldNotice& notice, const Members& members);
    // Discards all notices, and ignores those that are still in flight.
    void release(TimePoint now);
    // Recomputes hold(). Call after the methods above and at next_deadline(). Returns true if the
    // agent has become held out, or has ceased to be.
    bool update(TimePoint now, BytesView self, const Members& members);
    TimePoint next_deadline() const;

    // Returns nullopt if this agent is not held out.
    const std::optional<OwnHold>& hold() const { return hold_; }

private:
    struct Received {
        HoldReason reason;
        TimePoint until;    // when the watcher expects to end its hold
        TimePoint expires;  // when the notice stops counting, unless it is repeated
    };

    std::map<Bytes, Received, std::less<>> notices_;  // by watcher
    TimePoint ignore_until_ = TimePoint::min();
    std::optional<OwnHold> hold_;
};

}  // namespace muster::cluster
