// Sends queued broadcasts on every gossip tick, and in one extra round right after a new one is
// queued (docs/protocol/memberlist.md section 9.4; docs/internals/detection.md "Broadcast at
// once").
//
// No timer runs while the queues are empty or the node is alone, so an idle agent does not wake up
// to gossip.
#pragma once

#include "swim/base/random.h"
#include "swim/config.h"
#include "swim/member_table.h"
#include "swim/sender.h"
#include "swim/slowdown.h"

namespace muster::swim {

class Gossip {
public:
    Gossip(const Config& config, MemberTable& table, Sender& sender, const Slowdown& slowdown,
           Random& random);

    // Picks a random phase for the ticks, so that agents started together do not gossip in step.
    void start(TimePoint now);
    // Starts or stops the timers to match the queues. Call after every input.
    void update_timers(TimePoint now);

    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const;
    // Returns how long the regular rounds take to send this many packets to the live members.
    Duration time_to_send(std::size_t packets) const;

private:
    unsigned fanout() const;
    void round(TimePoint now, BroadcastQueue::Round round, Output& out);
    TimePoint next_phase(TimePoint after) const;

    const Config& config_;
    MemberTable& table_;
    Sender& sender_;
    const Slowdown& slowdown_;
    Random& random_;
    bool started_ = false;
    TimePoint phase_{};
    TimePoint next_tick_ = never;  // never while the queues are empty or the node is alone
    TimePoint next_extra_ = never;
    TimePoint last_extra_{};
    Duration spacing_;  // minimum time between extra rounds (q in docs/internals/detection.md)
    std::size_t cursor_ = 0;  // position of the next recipient in the member table
};

}  // namespace muster::swim
