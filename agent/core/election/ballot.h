// Ballot holds one voter's hard state and applies the rules for votes and promises
// (docs/internals/election.md, "Votes and promises"). The safety of the election rests on these
// rules.
//
// A promise binds the voter against every candidate. That includes the leader that it was given to,
// even after that leader restarts, because one of its commands may still be running (F7). A vote
// request that arrives during a promise is rejected, and its term is not adopted (F6). After a
// restart, no vote is granted until every promise of the previous run has expired.
//
// The rules change `state` in memory only. The caller must store `state` before it sends a
// response, and must not change it while a write is running. A promise alone does not depend on the
// record (WriteGate::covers_promise).
//
// INVARIANT: term, key and longest_promise_ms never decrease. The end of a promise moves earlier
// only when the promise's own term is released.
#pragma once

#include "agent/core/election/hard_state.h"
#include "agent/core/election/messages.h"
#include "swim/base/time.h"

namespace muster::election {

// A promise not to vote before `until`. `term` and `leader` identify its last recipient, and remain
// set after it has expired.
struct Promise {
    TimePoint until = TimePoint::min();
    Term term = 0;
    VoterId leader = no_voter;
    std::uint64_t seq = 0;  // of the Append that it responded to; 0 for a promise to itself
};

// Returns the key that a voter with this state may report as stored.
Key acknowledged_key(const HardState& state);

class Ballot {
public:
    // `start` is the start of this process. A new id has made no promises, so it does not wait.
    Ballot(HardState initial, TimePoint start);

    // ---- Rules. `from` and `term` come from the message's header. ----

    PreVoteResponse pre_vote(TimePoint now, const PreVote& request) const;
    VoteResponse vote(TimePoint now, VoterId from, Term term, const Vote& request);
    // An Append that this process has already handled does not extend the promise, because it may
    // be a replay.
    AppendResponse append(TimePoint now, VoterId from, Term term, const Append& append);
    // Ends the promise for `term`, whose leader has resigned.
    void release(TimePoint now, VoterId from, Term term);
    // Adopts a newer record, and raises the term to at least the record's. Returns false if the
    // record is not newer, or lacks its annex (F26).
    bool adopt_record(const Record& record);
    // Adopts a higher term from a rejection, and returns true if it did. Does nothing during a
    // promise, because the current leader would lose this voter.
    bool adopt_term(TimePoint now, Term term);
    // Votes for this node in `term`.
    // REQUIRES: free(now), or the promise was released; term > state.term
    void vote_for_self(Term term);
    // Makes the same promise that the leader requests from the other voters.
    void promise_self(TimePoint until);

    // ---- Accessors ----

    // Returns true if neither a promise nor the wait after startup prevents a vote.
    bool is_free(TimePoint now) const { return now >= promise_.until && now >= wait_until_; }
    bool startup_wait_over(TimePoint now) const { return now >= wait_until_; }
    const Promise& promise() const { return promise_; }
    TimePoint wait_until() const { return wait_until_; }
    Term released_term() const { return released_term_; }
    std::uint32_t promise_left_ms(TimePoint now) const;
    void check(TimePoint now) const;  // see Election::check()

    HardState state;

private:
    void raise_term(Term term);
    void end_promise(TimePoint now, Term term);

    Promise promise_;
    Term released_term_ = 0;
    TimePoint wait_until_;
};

}  // namespace muster::election
