// LeaderLease is the leader's bookkeeping for one term: the Appends it sent, the responses, when
// its lease ends, and what is committed (docs/internals/election.md, "The lease").
//
//     lease_end = min over {voters, previous voters} of the (floor(n/2) + 1)-th greatest (s + L)
//
// s is when the newest Append that a voter responded to with a promise was *sent*, never when the
// response arrived (F10). L is the lease that this Append requested promises for, or the record's
// lease if that is shorter. A lease that has expired never becomes valid again in the same term, so
// that one token stands for one period of leadership (F12). Election enforces this by stepping
// down.
//
// This class sends no messages.
//
// INVARIANT: only a record of this term is ever committed by counting (F4).
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <vector>

#include "agent/core/election/digest.h"
#include "agent/core/election/hard_state.h"
#include "agent/core/election/messages.h"
#include "agent/core/election/record.h"
#include "swim/base/time.h"

namespace muster::election {

class LeaderLease {
public:
    // What the leader knows about one voter or spare.
    struct Peer {
        TimePoint sent = TimePoint::min();  // s: send time of the newest Append it promised on
        std::uint32_t lease_ms = 0;         // the lease that this Append requested
        std::uint64_t acked_seq = 0;        // seq of the newest Append it responded to
        std::uint64_t sent_seq = 0;         // seq of the last Append sent to it
        TimePoint last_sent_at = TimePoint::min();  // when that was sent
        TimePoint responded_at = TimePoint::min();  // its last response, with or without a promise
        TimePoint steady_since = never;             // it has responded to every Append since then
        Duration round_trip{};                      // of its last response
        Key key;                         // the record on its disk, as acknowledged in this term
        std::uint64_t key_seq = 0;       // the latest round when that acknowledgement arrived
        std::uint64_t reverted_seq = 0;  // responses to earlier Appends describe a lost disk
        bool ready = false;
        bool wants = false;
        bool departing = false;
        bool supports_annex = false;
        bool held_off = false;
        std::uint64_t wall = 0;
    };

    LeaderLease(Term term, TimePoint began) : term_(term), began_(began) {}

    Term term() const { return term_; }
    TimePoint began() const { return began_; }

    void check(const Record& record, VoterId self) const;  // see Election::check()
    void digest(Duration horizon, Digest& digest) const;

    // ---- Renewals ----

    // Records that a round of Appends is being sent now. Returns its seq.
    std::uint64_t begin_round(TimePoint now, const Record& record);
    // Counts the leader's own promise in the current round.
    // REQUIRES: a promise of that length is on disk.
    void promised_self();
    // Records that the current round was sent to this peer. If too many peers are known, evicts the
    // one that was last sent to longest ago, which is typically a host that has been replaced.
    void on_sent(VoterId id, TimePoint now);
    // Records a response. Returns true if it shows that the peer's disk has lost a record that it
    // had acknowledged (F29). REQUIRES: it belongs to this term.
    bool on_response(TimePoint now, VoterId id, const AppendResponse& response);
    TimePoint last_round() const { return last_round_; }

    // ---- Lease and commit ----

    // Returns when the lease ends, given the voter sets in `record`. `self` counts with its own
    // promise. Returns TimePoint::min() until a majority has promised.
    TimePoint lease_end(const Record& record, VoterId self) const;
    // Returns true if a majority has stored exactly this record. `durable` is the key of the record
    // on the leader's own disk.
    bool accepted(const Record& record, VoterId self, Key durable) const;

    // The newest record that was committed in this term.
    Key committed;
    bool acquired = false;
    TimePoint first_write_due = never;  // see Election::advance()

    const Peer* peer(VoterId id) const;
    // Returns true if the peer has responded within the given duration.
    bool responded_within(VoterId id, TimePoint now, Duration within) const;
    // Returns true if the next Append to this peer must carry the record.
    bool needs_record(VoterId id, TimePoint now, const Record& record) const;
    // Returns the voters that currently respond to renewals, including `self`.
    std::vector<VoterId> answering(const Record& record, VoterId self, TimePoint now) const;

private:
    struct Round {
        std::uint64_t seq = 0;
        TimePoint sent = TimePoint::min();
        std::uint32_t lease_ms = 0;
    };
    static constexpr std::size_t rounds_kept = 64;  // far more than are sent during one lease
    static constexpr std::size_t max_peers = 64;

    TimePoint end_for_set(const std::vector<Voter>& set, const Record& record, VoterId self) const;

    Term term_;
    TimePoint began_;
    std::uint64_t seq_ = 0;
    TimePoint last_round_ = TimePoint::min();
    std::array<Round, rounds_kept> rounds_{};
    Round own_;
    std::map<VoterId, Peer> peers_;
};

}  // namespace muster::election
