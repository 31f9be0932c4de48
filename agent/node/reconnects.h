// Reconnects runs the push/pulls that follow when a failed member acks a ping again. They merge the
// two sides of a healed partition (docs/detection.md, "Retry for ever"). The reconnect list
// (agent/cluster/reconnect_list.h) decides which member to ping and when. Pure.
#pragma once

#include <map>

#include "agent/cluster/cluster.h"
#include "swim/output.h"
#include "swim/swim.h"

namespace muster {

class Retries {
public:
    Retries(swim::Swim& swim, cluster::Cluster& cluster) : swim_(swim), cluster_(cluster) {}

    // Handles the result of a ping by name.
    void pinged(TimePoint now, const swim::PingResult& ping, swim::Output& wire);
    // Handles the result of a push/pull. Returns false if this class did not start it.
    bool exchanged(TimePoint now, const swim::ExchangeResult& result, swim::Output& wire);

private:
    struct Retry {
        Bytes name;
        bool again = false;  // this is the second push/pull
    };

    swim::Swim& swim_;
    cluster::Cluster& cluster_;
    std::map<swim::StreamId, Retry> running_;
};

}  // namespace muster
