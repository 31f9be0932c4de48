// The joins under way: each a set of addresses, a bounded number of which is asked at a time, and
// one outcome (docs/protocol/serf.md section 10.4).
//
// Asked for by somebody, or of the configured seeds. Several at once do not disturb each other.
// Pure; part of the node (agent/node/node.h).
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>

#include "agent/cluster/cluster.h"
#include "agent/node/effects.h"
#include "swim/swim.h"

namespace muster {

class Joins {
public:
    Joins(swim::Swim& swim, cluster::Cluster& cluster) : swim_(swim), cluster_(cluster) {}

    struct Purpose {
        // None: it is of the seeds, and its failures become notices instead of an outcome.
        std::optional<RequestId> request;
        bool replay = false;      // events from before the join are wanted too: to who is in a
                                  // cluster already, what the others have heard is news
        bool unresolved = false;  // one of the seeds has no address
    };
    // Begins one. Our own address, and an address given twice, are passed over.
    void start(TimePoint now, Purpose purpose, std::span<const Endpoint> peers, Effects& effects);
    // Whether the exchange is of a join that wants them. REQUIRES: it has not ended.
    bool replays(swim::StreamId id) const;
    // Whether one has ended since the start that reached somebody, or had nobody to reach.
    bool has_ended() const { return has_ended_; }
    // The seeds that could not be joined when they were tried last, and why.
    const std::vector<RequestDone::Failure>& silent_seeds() const { return silent_seeds_; }
    // A member has left `endpoint`. If that is a seed's, whoever comes up there next may know
    // nobody but itself, and be on all lists: it is looked for until it is there.
    void left(TimePoint now, const Endpoint& endpoint);
    // An exchange has ended. False if it was none of ours.
    bool exchanged(TimePoint now, const swim::ExchangeResult& result, cluster::Output& up,
                   Effects& effects);

private:
    struct Join {
        Purpose purpose;
        bool announce = false;  // it marks a new life: a start, or a person's wish
        std::deque<Endpoint> waiting;
        std::size_t open = 0;
        RequestDone done;
    };
    using Running = std::map<std::uint64_t, Join>;

    void advance(TimePoint now, Running::iterator position, Effects& effects);
    void end(TimePoint now, Join join, Effects& effects);

    swim::Swim& swim_;
    cluster::Cluster& cluster_;
    Running running_;
    std::uint64_t last_key_ = 0;
    std::map<swim::StreamId, std::uint64_t> streams_;  // to the join's key
    bool has_joined_ = false;
    bool has_ended_ = false;
    std::vector<Endpoint> seeds_;  // as they were tried last
    std::vector<RequestDone::Failure> silent_seeds_;
};

}  // namespace muster
