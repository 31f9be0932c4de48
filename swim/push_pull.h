// Push/pull: two members exchange everything that they know, on a stream
// (docs/protocol/memberlist.md sections 4.3, 4.5, 9.4).
//
// Periodically with a random member; as a join with an address that somebody gave; and when the
// layer above asks. Versions are checked over both tables before anything is merged. What others
// tell us unasked, or in a periodic exchange, is merged in parts if it is large: one at once, and
// one at each tick().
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

class Exchanges {
public:
    Exchanges(const Config& config, MemberTable& table, Membership& membership,
              const LocalState& local, Random& random, Counters& counters);

    void start(TimePoint now);

    // Opens an exchange. Its end is an ExchangeResult with this id.
    StreamId open(TimePoint now, const Endpoint& peer, bool join, Output& out);
    // A peer's request: answered with our state as it was before, then merged.
    void request(TimePoint now, StreamId id, const Endpoint& from, const PushPull& remote,
                 Output& out);
    // The answer to ours, or its end without one. False if the stream is not ours.
    bool answer(TimePoint now, StreamId id, const PushPull& remote, Output& out);
    bool failed(TimePoint now, StreamId id, const std::string& error, Output& out);

    // More news waits than gossip can carry soon: the next periodic exchange comes early, and so on
    // while they bring members that we did not know as alive.
    void hurry(TimePoint now);

    // Looks whether members have come. After many, one soon after the other, as when all start or a
    // network heals, exchanges ask for those that gossip missed, until one brings nobody. If many
    // come again and again, as when a whole cluster is restarted some at a time, these exchanges
    // are further apart each time.
    void count_arrivals(TimePoint now);

    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const {
        const TimePoint next = std::min(next_tick_, review_);
        return unmerged_.empty() ? next : std::min(next, next_part_);
    }

private:
    struct Exchange {
        Endpoint peer;
        bool join = false;
        bool periodic = false;
    };

    void encode_state(bool join, Bytes& out) const;
    // An error if the tables do not fit together; then nothing was merged.
    std::string merge(TimePoint now, StreamId id, const PushPull& remote, const Endpoint& peer,
                      bool ours, Output& out);
    void merge_part(TimePoint now, std::span<const NodeState> nodes, BytesView peer, Output& out);
    void merge_next(TimePoint now, Output& out);
    void schedule(TimePoint now);
    void schedule_review(TimePoint now);

    const Config& config_;
    MemberTable& table_;
    Membership& membership_;
    const LocalState& local_;
    Random& random_;
    Counters& counters_;
    TimePoint next_tick_ = never;
    bool hurried_ = false;  // the next one
    Duration hurry_;        // it comes within that time: longer each time, until one brings members
    std::size_t live_ = 1;  // in the table, when it was last looked at; we are
    std::size_t arrivals_ = 0;  // since no member came for a while
    TimePoint last_arrival_;
    TimePoint review_ = never;  // the exchange after many arrivals
    TimePoint reviewed_;        // when the last one was
    Duration apart_;            // at least, these are
    std::map<StreamId, Exchange> running_;
    std::vector<Member*> chosen_;
    std::deque<Unmerged> unmerged_;
    TimePoint next_part_;  // of the first of these
};

}  // namespace muster::swim
