// Campaign is one voter's election timer and vote count (docs/internals/election.md, "Votes and
// promises").
//
//     due = max(promise.until, wait_until, hold-off, since) + (2 h + U[0, e]) J / n
//           + 2 J if this node is yielding, because its command has just ended
//           + 4 J if this node is drained
//
// Of the n voters, h have a higher priority than this one, and e have the same, itself included.
// Voters thus campaign in order of priority, at least J / n apart. A majority always has a voter
// whose turn ends within J, and every turn ends within 2 J.
//
// An attempt is a pre-vote and then, if a majority grants it, a vote in a new term. A failed
// attempt is retried after J + U[0, J]. J doubles after every 4 failures, up to 8 J, to separate
// candidates that keep colliding. Votes still count during the next pre-vote, because the voters
// may have slower disks than the candidate.
//
// Promises end at slightly different times, so a pre-vote can come too early for another voter. The
// candidate then takes its turn again from the end of that voter's promise.
//
// Distant voters often begin before they have received each other's pre-vote. Both would succeed,
// and the vote would be split. The one with the lower priority and id therefore waits two round
// trips for the other's request for votes. It does so once in a term, because the other may be
// deaf.
//
// A voter with priority 0 also sends pre-votes, but goes no further. That tells it whether a
// majority is reachable.
//
// Campaign handles no messages and no writes. Election does that.
#pragma once

#include <cstdint>
#include <vector>

#include "agent/core/election/ballot.h"
#include "agent/core/election/digest.h"
#include "agent/core/election/record.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::election {

class Campaign {
public:
    enum class Phase : std::uint8_t {
        Waiting,
        PreVoting,
        StoringVote,  // this node's vote for itself is being written
        Voting,
    };

    Campaign(Duration spread, TimePoint start) : spread_(spread), since_(start) {}

    Phase phase() const { return phase_; }
    // Returns the term whose leader started this attempt by a transfer, or 0.
    Term transfer_of() const { return transfer_of_; }

    // Returns when the next attempt begins. An attempt that is still running then has failed.
    TimePoint due(const Ballot& ballot) const;
    // Returns true if this node may be elected: it is a voter, is not prepared, and has a priority
    // above 0 and an intact annex.
    static bool eligible(const HardState& state);

    void digest(const Ballot& ballot, Digest& digest) const;

    // ---- Attempts ----

    // Begins a pre-vote that this node has granted. Counts a failure if an attempt was running.
    void begin(TimePoint now, const HardState& state, Random& random);
    // Begins an attempt without a pre-vote, because the leader has transferred leadership.
    void begin_transfer(TimePoint now, Term transfer_of, Random& random);
    // Call when the pre-vote has a majority. This node's own vote must be stored next.
    void begin_vote() {
        phase_ = Phase::StoringVote;
        voter_free_at_ = never;
        votes_.clear();
    }
    // Call when this node's own vote has been stored.
    void on_own_vote_stored(VoterId self);
    // These count a response to a pre-vote and to a vote. They return true if a majority has
    // granted the request.
    bool count(VoterId from, bool granted, const Record& record);
    bool count_vote(VoterId from, bool granted, const Record& record);
    // Reports that a voter rejected the pre-vote, and is bound by a promise until `until`.
    void on_bound_voter(TimePoint until) { voter_free_at_ = std::min(voter_free_at_, until); }
    // Reports that this node has granted another voter's pre-vote.
    void on_rival(TimePoint now, const HardState& state, VoterId rival);
    bool awaits_rival(TimePoint now) const { return now < rival_due_; }
    // Returns true if this node has requested votes in its current term, and can still win it.
    bool awaits_votes() const { return !votes_.empty(); }
    // Returns true if the voter has responded in this round or the previous one. Used only for
    // status output.
    bool reached(VoterId id) const;
    // Returns true if a majority has responded in this round, granting or not.
    bool majority_responded(const Record& record) const;

    // ---- The election timer ----

    // Ends any attempt and restarts the timer, for example after hearing a leader or granting a
    // vote. With `long_wait`, waits as long as after a first failure.
    void reset_election_timer(TimePoint now, bool long_wait, Random& random);
    // Extends the timeout of an election in which this node's vote took this long to write.
    void allow_for_write(Duration took);
    // Sets the longest round trip to the other voters. Each attempt gets two more of them.
    void set_round_trip(Duration round_trip) { round_trip_ = round_trip; }
    // Prevents attempts before `until`.
    void hold_off(TimePoint until) { hold_off_ = std::max(hold_off_, until); }
    void cancel_hold_off() { hold_off_ = TimePoint::min(); }
    // Lets other voters go first until `until`, or until leadership is transferred to this node.
    void yield(TimePoint until) { yields_until_ = std::max(yields_until_, until); }
    bool is_yielding(TimePoint now) const { return now < yields_until_; }
    // Returns true if hold_off() or yield() is in effect.
    bool is_held_off(TimePoint now) const { return now < hold_off_ || is_yielding(now); }
    // Sets whether this node is drained. A drained node campaigns late, so that others go first.
    void set_drained(bool drained) { drained_ = drained; }

private:
    Duration current_spread() const;
    Duration priority_delay(const Record& record, const Voter& self) const;

    Duration spread_;
    TimePoint since_;
    TimePoint hold_off_ = TimePoint::min();
    TimePoint yields_until_ = TimePoint::min();
    TimePoint retry_ = TimePoint::min();
    TimePoint voter_free_at_ = never;  // see on_bound_voter(); only during a pre-vote
    TimePoint rival_due_ = TimePoint::min();
    Term rival_term_ = 0;  // the last term that this node has left to a rival
    Duration round_trip_{};
    Duration jitter_{};
    unsigned failures_ = 0;
    bool drained_ = false;
    Phase phase_ = Phase::Waiting;
    Term transfer_of_ = 0;
    std::vector<VoterId> granted_;  // pre-votes
    std::vector<VoterId> votes_;
    std::vector<VoterId> responded_;
    std::vector<VoterId> responded_before_;
};

}  // namespace muster::election
