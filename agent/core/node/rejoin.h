// Rejoin finds the cluster again after a restart. It contacts the members that were present at
// shutdown, in random order, until one push/pull succeeds
// (docs/protocol/serf.md section 12). Its owner then broadcasts a join intent to announce the new
// run. While members stay silent, it pings further batches, so that they do not delay a live one.
//
// Each member is first pinged by name, because its address may now belong to another cluster and
// only the right member acks (docs/internals/detection.md, schedule S4). Members that do not ack
// are left to the reconnect list. Pure.
#pragma once

#include <set>
#include <vector>

#include "agent/core/cluster/reconnect/reconnect_list.h"
#include "swim/output.h"
#include "swim/swim.h"

namespace muster {

class Rejoin {
public:
    explicit Rejoin(swim::Swim& swim) : swim_(swim) {}

    // Starts contacting `targets`, from last to first.
    void start(TimePoint now, std::vector<cluster::ReconnectAttempt> targets, swim::Output& wire);
    // Pings the next batch if it is due.
    void tick(TimePoint now, swim::Output& wire);
    TimePoint next_deadline() const;
    // Handles the result of a ping by name. Returns false if this class did not send it.
    bool on_ping_result(TimePoint now, const swim::PingResult& ping, swim::Output& wire);
    void on_push_pull_result(const swim::PushPullResult& result);

    // Returns true once a push/pull has succeeded.
    bool has_succeeded() const { return has_succeeded_; }
    bool is_running() const { return !waiting_.empty() || !pings_.empty() || !answered_.empty(); }

private:
    void ping_batch(TimePoint now, std::size_t count, swim::Output& wire);

    swim::Swim& swim_;
    std::vector<cluster::ReconnectAttempt> waiting_;
    std::set<Bytes, std::less<>> pings_;
    std::set<Bytes, std::less<>> answered_;
    TimePoint next_batch_;
    bool has_succeeded_ = false;
};

}  // namespace muster
