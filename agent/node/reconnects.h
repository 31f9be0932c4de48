// Reconnects runs the push/pulls that follow when a failed member acks a ping again. They merge the
// two sides of a healed partition (docs/internals/detection.md, "Reconnecting"). The reconnect list
// (agent/cluster/reconnect/reconnect_list.h) decides which member to ping and when. Pure.
#pragma once

#include <map>

#include "agent/cluster/cluster.h"
#include "swim/output.h"
#include "swim/swim.h"

namespace muster {

class Reconnects {
public:
    Reconnects(swim::Swim& swim, cluster::Cluster& cluster) : swim_(swim), cluster_(cluster) {}

    // Handles the result of a ping by name.
    void on_ping_result(TimePoint now, const swim::PingResult& ping, swim::Output& wire);
    // Handles the result of a push/pull. Returns false if this class did not start it.
    bool on_push_pull_result(TimePoint now, const swim::PushPullResult& result, swim::Output& wire);

private:
    struct Attempt {
        Bytes name;
        bool is_second = false;  // this is the second push/pull
    };

    swim::Swim& swim_;
    cluster::Cluster& cluster_;
    std::map<swim::StreamId, Attempt> running_;
};

}  // namespace muster
