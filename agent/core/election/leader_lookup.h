// LeaderLookup keeps what this node knows about leaders, and builds the queries that find out more.
// A voter learns about its leader from Appends. A non-voter queries the voters
// (docs/internals/election.md, "Without voters").
//
// Within a cluster, the leader with the highest term wins. Terms of different clusters are never
// compared. The user event muster:new-leader only triggers a query, because anyone can send it and
// replays arrive in any order (F17).
//
// Nothing here affects a vote or a lease. Election sends the messages that these methods return.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "agent/core/election/config.h"
#include "agent/core/election/gossip_hints.h"
#include "agent/core/election/hard_state.h"
#include "agent/core/election/leader_status.h"
#include "agent/core/election/messages.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::election {

// The last leader that this node has seen first-hand: the sender of an Append, or this node itself.
struct ObservedLeader {
    Term term = 0;  // 0 if there is none
    VoterId id = no_voter;
    Bytes name;
    TimePoint seen_at = TimePoint::min();
    bool acquired = false;           // it has committed a record in its term
    std::vector<VoterId> answering;  // the voters that respond to it
};

// Returns the milliseconds from `then` to `now`, clamped to [0, 2^31].
std::uint32_t age_in_ms(TimePoint now, TimePoint then);

class LeaderLookup {
public:
    // ---- The observed leader ----

    const ObservedLeader& observed() const { return observed_; }
    // Records an Append from the current leader. Returns true if it is the first one to show that
    // the leader has committed a record in its term.
    bool on_append(TimePoint now, const Header& header, const Append& append);
    // Records that this node has acquired the lease, or has stepped down.
    void on_acquired(TimePoint now, Term term, VoterId self, const Bytes& name);
    void on_step_down(TimePoint now, std::vector<VoterId> answering);
    void forget_observed() { observed_ = {}; }

    // ---- Queries ----

    // Returns a query for one voter, with a new sequence number.
    Envelope query(VoterId id, const Bytes& name);
    // Returns queries for the voters in the record or, without a record, for those that gossip
    // shows. They share one new sequence number, which last_query_seq() then returns.
    std::vector<Envelope> query_voters(const Config& config, const HardState& state,
                                       const GossipHints& hints, QueryScope scope, Random& random);
    // Returns queries for the voters that gossip shows in other clusters.
    std::vector<Envelope> query_foreign_voters(const HardState& state, const GossipHints& hints);
    std::uint64_t last_query_seq() const { return query_seq_; }
    // Records the response to a query. Ignores a sender that neither gossip nor the record knows.
    void on_response(TimePoint now, const Config& config, const HardState& state,
                     const GossipHints& hints, const Header& header,
                     const LeaderResponse& response);
    const LeaderConfirmation& confirmed() const { return confirmed_; }

    // ---- Known clusters ----

    // Records a message from another cluster. Returns true if that cluster was not known.
    bool on_foreign_message(TimePoint now, const Message& message);
    // Call before `hints` get `member`. If a voter has a new id or cluster, the responses that
    // list it expire, because they may describe the voter before its rebuild.
    void before_update(const GossipHints& hints, const MemberHint& member);
    // Records which clusters appear in the tags of live members. Returns those that were not known.
    std::vector<ClusterId> update_clusters(const GossipHints& hints);
    // Returns the clusters, except `ours`, that appear in a tag or sent a message in the last
    // minute.
    std::vector<KnownLeader> other_clusters(TimePoint now, ClusterId ours) const;

    // ---- Results ----

    // Returns the entry for this node's own cluster, or null.
    const KnownLeader* find_own(const Config& config, const HardState& state) const;
    // Fills in `status` for a non-voter. REQUIRES: `status.conflict` is already set.
    void fill_non_voter_status(TimePoint now, const Config& config, const HardState& state,
                               const GossipHints& hints, LeaderStatus& status) const;
    // Returns the highest term of this node's cluster that is known to have had a leader, or 0.
    Term newest_leader_term(const Config& config, const HardState& state) const;
    // Returns that term together with the cluster.
    LastTerm last_term(const Config& config, const HardState& state) const;

private:
    static constexpr std::size_t max_clusters = 8;

    // Returns the entry for `cluster`. If that is nullopt, returns the only cluster that appears in
    // a tag, or else the only one that is known. Returns null if there is none, or more than one.
    const KnownLeader* find(std::optional<ClusterId> cluster) const;
    // Returns the entry for `cluster`, and adds it if necessary. A full table first evicts the
    // clusters that appear in no tag. Returns null for no_cluster, or if the table is still full.
    KnownLeader* find_or_add(ClusterId cluster);
    void merge_response(TimePoint now, ClusterId cluster, const LeaderResponse& response);

    ObservedLeader observed_;
    std::map<ClusterId, KnownLeader> clusters_;
    std::uint64_t query_seq_ = 0;
    LeaderConfirmation confirmed_;
};

}  // namespace muster::election
