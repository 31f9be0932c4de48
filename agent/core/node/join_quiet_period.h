// JoinQuietPeriod tells when a change of the muster tag must wait, so that it does not hide this
// node's join from Serf agents.
//
// Serf passes only a member's last event in each coalescing window to its handlers
// (docs/protocol/serf.md section 7.4). A new voter changes its muster tag twice just after it
// starts, so those handlers would see an update and no join. Pure.
#pragma once

#include <chrono>

#include "agent/core/cluster/membership/events.h"
#include "agent/core/cluster/tags/muster_tag.h"
#include "swim/base/time.h"

namespace muster {

class JoinQuietPeriod {
public:
    // Serf's longest window of 3 s, plus time for the join to spread.
    static constexpr Duration serf_window = std::chrono::seconds(4);
    // The longest wait for the first peer, which shows whether the cluster has Serf agents.
    static constexpr Duration first_reply_timeout = std::chrono::seconds(1);

    // Call when this node opens a stream. Until it has a peer, that is an attempt to join.
    void on_join_started(TimePoint now) {
        if (!has_peer_)
            end_ = now + first_reply_timeout;
    }

    // Call for each member-join of another member.
    void on_peer_joined(TimePoint now, const MemberEvent& event) {
        if (has_serf_peer_)
            return;
        has_peer_ = true;
        has_serf_peer_ = !cluster::has_muster_tag(cluster::decode_tags(event.tags));
        end_ = has_serf_peer_ ? now + serf_window : now;
    }

    TimePoint end() const { return end_; }

private:
    TimePoint end_ = TimePoint::min();
    bool has_peer_ = false;
    bool has_serf_peer_ = false;
};

}  // namespace muster
