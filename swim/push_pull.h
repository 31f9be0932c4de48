// Push/pull, in which two members exchange their full state over a stream
// (docs/protocol/memberlist.md sections 4.3, 4.5, 9.4).
//
// It runs periodically with a random member, to join at a given address, and on request from the
// layer above. The versions in both tables are checked before anything is merged. A large state is
// merged in batches, the first one immediately and then one per tick(). The reply to our own join
// is always merged in full.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <span>

#include "swim/base/random.h"
#include "swim/config.h"
#include "swim/delegate.h"
#include "swim/membership.h"
#include "swim/output.h"
#include "swim/pending_merge.h"
#include "swim/sequence_numbers.h"

namespace muster::swim {

class PushPull {
public:
    PushPull(const Config& config, MemberTable& table, Membership& membership,
             const Delegate& delegate, Random& random, SequenceNumbers& sequences);

    void start(TimePoint now);

    // Starts a push/pull with `peer`. The outcome is reported as a PushPullResult with the returned
    // id.
    StreamId open(TimePoint now, const Endpoint& peer, bool join, Output& out);
    // Replies to a peer's push/pull with our current state, and then merges the peer's state.
    void handle_request(TimePoint now, StreamId id, const Endpoint& from,
                        const PushPullMessage& remote, Output& out);
    // Handles the reply to our push/pull, or the failure of its stream. Returns false if the stream
    // does not belong to a push/pull.
    bool handle_reply(TimePoint now, StreamId id, const PushPullMessage& remote, Output& out);
    bool failed(TimePoint now, StreamId id, const std::string& error, Output& out);

    // Brings the next periodic push/pull forward. Call when gossip is overloaded or has missed
    // updates. The delay doubles with each push/pull, and is reset when one brings a member that
    // was not known to be alive, or new metadata.
    void expedite(TimePoint now);

    // Counts members that have become live. After many arrive in quick succession, as in a mass
    // start or a healed partition, runs catch-up push/pulls to find those that gossip missed. They
    // stop when one brings no new member. They back off if arrivals keep coming, as in a rolling
    // restart.
    void count_arrivals(TimePoint now);

    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const {
        const TimePoint next = std::min(next_tick_, catch_up_at_);
        return pending_.empty() ? next : std::min(next, next_batch_);
    }

private:
    struct Session {
        Endpoint peer;
        bool join = false;
        bool periodic = false;
    };

    void encode_state(bool join, Bytes& out) const;
    // Fails, and merges nothing, if the versions are incompatible.
    Result<void> merge(TimePoint now, StreamId id, const PushPullMessage& remote,
                       const Endpoint& peer, bool our_join, Output& out);
    void merge_batch(TimePoint now, std::span<const NodeState> nodes, BytesView peer, Output& out);
    void merge_next(TimePoint now, Output& out);
    void schedule(TimePoint now);
    void schedule_catch_up(TimePoint now);

    const Config& config_;
    MemberTable& table_;
    Membership& membership_;
    const Delegate& delegate_;
    Random& random_;
    SequenceNumbers& sequences_;
    TimePoint next_tick_ = never;
    bool expedited_ = false;    // next_tick_ was already brought forward
    Duration expedite_window_;  // an expedited push/pull starts within this time
    std::size_t live_ = 1;      // live members at the last count, including this node
    std::size_t arrivals_ = 0;  // in the current burst
    TimePoint last_arrival_;
    TimePoint catch_up_at_ = never;  // the next catch-up push/pull
    TimePoint last_catch_up_;
    Duration catch_up_spacing_;  // minimum time between catch-ups
    std::map<StreamId, Session> running_;
    std::vector<Member*> chosen_;
    std::deque<PendingMerge> pending_;
    TimePoint next_batch_;  // when to merge the next batch
};

}  // namespace muster::swim
