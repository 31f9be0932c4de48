// NodeRename handles an agent that restarts with its data directory under a new name. It announces
// that the old name has left, so that the cluster does not report it as failed
// (docs/internals/detection.md, "Renamed agents").
//
// It first pings the old name at the old address. An ack means that the data directory is a copy
// and the original is still running. In that case it announces nothing. The same applies if another
// host has taken the old name.
//
// Pings that are sent before the host's network is up prove nothing. So they start over when the
// node's address changes, and when it finds a member. Pure.
#pragma once

#include "agent/core/cluster/cluster.h"
#include "agent/core/node/effects.h"
#include "swim/swim.h"

namespace muster {

class NodeRename {
public:
    NodeRename(swim::Swim& swim, cluster::Cluster& cluster) : swim_(swim), cluster_(cluster) {}

    // Starts pinging. The arguments describe the previous run.
    void start(TimePoint now, Bytes name, const Endpoint& endpoint, std::uint32_t incarnation,
               swim::Output& wire);
    // Handles the result of a ping by name. Returns false if this class did not send it.
    bool on_ping_result(TimePoint now, const swim::PingResult& ping, Effects& effects);
    // Broadcasts the leave once all pings have timed out although the node has another member. Call
    // after each input.
    void maybe_announce_leave(TimePoint now, cluster::Output& cluster_out, swim::Output& wire);

private:
    void restart_pings(TimePoint now, swim::Output& wire);

    swim::Swim& swim_;
    cluster::Cluster& cluster_;
    Bytes name_;  // the old name; empty if there is nothing to do
    Endpoint endpoint_;
    std::uint32_t incarnation_ = 0;
    unsigned pings_left_ = 0;  // including the one in flight
    // The node's state when the pings last started.
    Endpoint pinged_from_;
    bool was_alone_ = true;
};

}  // namespace muster
