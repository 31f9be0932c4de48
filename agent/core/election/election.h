// Election is one node's part in leader election: voters, terms and leases
// (docs/internals/election.md).
//
// The voter, candidate and leader roles form one state machine, and the safety argument spans all
// three. This class orders their steps and delegates the rest:
//
//     Ballot          the hard state, and the rules for votes and promises
//     Campaign        the election timer and the vote count
//     LeaderLease     the leader's lease and commit point
//     Handover        the clients that act under the lease, and resigning
//     Standbys        the waiting clients whose command runs nowhere
//     Reconfigurator  what the leader proposes next
//     Bootstrap       creating and recovering a cluster
//     AnnexTransfer   copying the record's annex between nodes
//     LeaderLookup    what is known about leaders
//     WriteGate       the write in progress, and the incoming messages that wait for it
//     Mailbox         outgoing messages
//
// Gossip provides hints, such as addresses and which members are alive. It never counts as a vote.
//
// One write of the hard state runs at a time. While it runs, messages that could change the state
// wait in a bounded queue. A leader's own renewals, the responses to them, leader queries and a
// voter's promises to its current leader do not wait. Messages that depend on a write are sent from
// stored().
//
// Election is pure, deterministic and not thread-safe. It is a value: a copy behaves exactly like
// the original, which the state explorer in the tests relies on. `now` must never decrease, and the
// caller must read it after receiving the input (F10).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "agent/core/election/annex_transfer.h"
#include "agent/core/election/ballot.h"
#include "agent/core/election/bootstrap.h"
#include "agent/core/election/campaign.h"
#include "agent/core/election/config.h"
#include "agent/core/election/gossip_hints.h"
#include "agent/core/election/handover.h"
#include "agent/core/election/leader_lease.h"
#include "agent/core/election/leader_lookup.h"
#include "agent/core/election/leader_status.h"
#include "agent/core/election/mailbox.h"
#include "agent/core/election/messages.h"
#include "agent/core/election/output.h"
#include "agent/core/election/reconfigurator.h"
#include "agent/core/election/standbys.h"
#include "agent/core/election/status_report.h"
#include "agent/core/election/voter_change.h"
#include "agent/core/election/write_gate.h"
#include "swim/base/random.h"

namespace muster::election {

class Election {
public:
    // `loaded` is the content of the election file. If it has no slot, this is a new voter and its
    // id is drawn from `random`. `start` is the start of this process; the wait for the previous
    // run's promises counts from then.
    Election(Config config, const LoadedState& loaded, TimePoint start, Random random);

    // ---- Inputs ----

    // Call once, before any other input.
    void start(TimePoint now, Output& out);
    // Handles a memberlist user message of type 0x4D.
    void receive(TimePoint now, const Endpoint& from, BytesView bytes, Output& out);
    // These report the outcome of Output::write.
    void stored(TimePoint now, std::uint64_t ticket, Output& out);
    void store_failed(TimePoint now, std::uint64_t ticket, Output& out);
    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const;

    // ---- Requests ----

    // Lets `holder` act under the lease as `name`, or extends its time. Returns how many
    // milliseconds it may act, counted from when it *sent* the request. Returns nullopt if this
    // node is not the leader, is resigning, or cannot give it that name.
    std::optional<std::uint32_t> hold(TimePoint now, HolderId holder, BytesView name, Output& out);
    // Reports that everything `holder` started has stopped.
    void released(TimePoint now, HolderId holder, Output& out);
    // Resigns as soon as no holder is acting. Leader only.
    Result<void> resign(TimePoint now, const Resignation& resignation, Output& out);
    // Ends the term after its last command has ended (see Resignation::yields). Returns the end of
    // the hold-off, which has a minimum. REQUIRES: is_leader(now), and no holder is acting.
    TimePoint yield(TimePoint now, Duration hold_off, Output& out);
    bool is_yielding(TimePoint now) const { return campaign_.is_yielding(now); }

    // Requests a change of the record. The outcome is reported in Output::done. Leader only.
    Result<void> change(TimePoint now, RequestId request, const Change& change, Output& out);
    // Requests a --once key. If Output::done reports success, the key is used up and the command
    // may start. Leader only.
    Result<void> use_once(TimePoint now, RequestId request, const OnceKey& key, Output& out);
    // Replaces the record's extension and annex with those of `next`. The change is committed when
    // lease()->committed reaches the key of the record after this call.
    // REQUIRES: can_extend(now), and the new record fits() or is no larger. The first annex needs
    // the support of every voter.
    void extend(TimePoint now, const Record& next, Output& out);
    // Begins to recover a cluster that has lost its majority, with the named voters.
    Result<void> recover(TimePoint now, const std::vector<Bytes>& names, Output& out,
                         bool accept_annex_loss = false);
    // Leaves the cluster and takes a new voter id. The reset is complete when writing() is false.
    Result<void> reset(TimePoint now, bool force, Output& out);
    // Asks voters who the leader is, and returns the query's sequence number. Responses show up in
    // leader(), and the leader's own response also in confirmed().
    std::uint64_t query_leader(TimePoint now, QueryScope scope, Output& out);
    // Sends the same query to the voters of other clusters.
    void query_foreign_voters(Output& out);

    // ---- Hints ----

    // These report a new or changed member that has the muster tag, this node included, and a
    // member that has been removed.
    void update_member(TimePoint now, const MemberHint& member, Output& out);
    void remove_member(TimePoint now, BytesView name, bool forced_out, Output& out);
    // Reports that this node has joined its seeds, or has none.
    void set_joined(TimePoint now, Output& out);
    // Sets the wall clock, in Unix seconds. It is used only for --once keys and jobs.
    void set_wall_clock(std::uint64_t seconds) { wall_clock_ = seconds; }
    // Reads the measured round trip to each voter. It affects only the timing of campaigns.
    void set_round_trips(const std::function<Duration(BytesView)>& round_trip_to);
    // Sets whether a local client is waiting to lead.
    void set_wants_to_lead(bool wants) { wants_to_lead_ = wants; }
    // Reports that a local client is waiting to hold `name`. See LeaderStatus::stranded.
    void add_standby(TimePoint now, BytesView name) { standbys_.on_waiting(now, name); }
    // Sets whether this node is leaving permanently.
    void set_departing(bool departing) { departing_ = departing; }
    // Sets whether the operator has drained this node, so that others should lead.
    void set_drained(bool drained) { campaign_.set_drained(drained); }

    // Sets the last_term() of the previous run.
    void restore_last_term(TimePoint now, const LastTerm& last);
    // Sets the save_absent_voters() of the previous run. Call before start().
    void restore_absent_voters(BytesView saved) { bootstrap_.absent_voters().restore(saved); }

    // ---- Accessors ----

    LeaderStatus leader(TimePoint now) const;
    TokenVerdict check_token(TimePoint now, Term token) const;
    const LeaderConfirmation& confirmed() const { return lookup_.confirmed(); }
    Mode mode() const;
    bool is_voter() const;
    // Returns the election's part of this node's muster tag.
    CandidateTag candidate_tag() const;

    // Returns true if this node may act as the leader at `now`. Never cache the result.
    bool is_leader(TimePoint now) const;
    // Returns true if this node is the leader and its record is committed and complete.
    bool can_extend(TimePoint now) const;
    // Returns the term of the record that this node had when it was last elected. No leader can
    // have acted between that term and its own.
    Term inherited_term() const { return inherited_term_; }
    // Returns the highest term that this node has taken part in or knows a leader of.
    Term newest_term() const;
    // Returns the last leader's cluster and term. The owner saves it, so that a bootstrap can learn
    // of voters that have all lost their disks.
    const LastTerm& last_term() const { return last_term_; }
    // Returns the earlier voters that a bootstrap must wait for. The owner saves them, because the
    // member that listed them may be down after a restart (F31).
    Bytes save_absent_voters() const {
        return state().record ? Bytes() : bootstrap_.absent_voters().save();
    }
    // Returns the wall clocks of this node and of the voters that have responded within one lease.
    // REQUIRES: lease() is set.
    std::vector<std::uint64_t> wall_clocks(TimePoint now) const;
    // REQUIRES: lease() is set. The result refers to this object, so do not keep it.
    LeaderContext leader_context() const;
    // Returns why the last recovery could not be decided although all participants agreed.
    const std::optional<Error>& recovery_error() const { return recovery_error_; }
    // Returns a voter that could take over from this leader, or nullopt.
    std::optional<VoterId> transfer_target(TimePoint now) const;
    // Returns the term that this node was elected in, or 0 if it has stepped down or was never
    // elected. The lease is not necessarily valid.
    Term lease_term() const { return lease_ ? lease_->term() : 0; }
    TimePoint lease_end() const;
    const HardState& state() const { return ballot_.state; }
    const HardState& stored_state() const { return write_gate_.stored(); }
    const Ballot& ballot() const { return ballot_; }
    const Campaign& campaign() const { return campaign_; }
    const std::optional<LeaderLease>& lease() const { return lease_; }
    const Handover& handover() const { return handover_; }
    // Returns true if a write is running, or if a reset has yet to be written.
    bool writing() const { return write_gate_.busy() || resetting_; }
    // Returns a fingerprint of the state, for the state explorer.
    Bytes digest(TimePoint now) const;
    // Returns true if a write has failed. The node takes no part until a retry succeeds.
    bool write_failed() const { return write_gate_.failed(); }
    // Returns a voter that is not known to be able to store an annex, or null. Leader only.
    const Voter* voter_without_annex_support() const;

    // Asserts the invariants of the whole state. Only tests call it, between inputs. It assumes
    // that no message was forged.
    void check(TimePoint now) const;

private:
    // Inputs
    void catch_up(TimePoint now, Output& out);
    void admit(TimePoint now, Message message, Output& out);
    void dispatch(TimePoint now, const Message& message, Output& out);
    void persist(TimePoint now, Output& out);
    void handle_queued(TimePoint now, Output& out);
    bool is_for_this_node(const Message& message) const;
    void on_foreign_message(TimePoint now, const Message& message, Output& out);
    void update_clusters(const MemberHint& member, Output& out);

    // Sending
    void send(const Envelope& envelope, Output& out) const;
    void send_all(const std::vector<Envelope>& envelopes, Output& out) const;
    void enqueue(const Envelope& envelope, Output& out);
    void enqueue_all(const std::vector<Envelope>& envelopes, Output& out);
    void reply(const Message& request, Body body, Output& out);
    void emit_event(Event::Kind kind, Term term, BytesView leader, Output& out) const;

    // As a voter
    void handle(TimePoint now, const Message& message, const PreVote& body, Output& out);
    void handle(TimePoint now, const Message& message, const Vote& body, Output& out);
    void handle(TimePoint now, const Message& message, const Append& body, Output& out);
    void handle(TimePoint now, const Message& message, const Release& body, Output& out);
    void handle(TimePoint now, const Message& message, const TransferNow& body, Output& out);
    void on_leader_append(TimePoint now, const Message& message, const Append& body, Output& out);
    void on_term_change(TimePoint now, Term before, Output& out);

    // As a candidate
    void start_pre_vote(TimePoint now, Output& out);
    void vote_for_self(TimePoint now);
    void request_votes(TimePoint now, Output& out);
    void handle(TimePoint now, const Message& message, const PreVoteResponse& body, Output& out);
    void handle(TimePoint now, const Message& message, const VoteResponse& body, Output& out);
    void on_vote_rejected(TimePoint now, const Message& message,
                          const std::optional<Record>& record, Output& out);
    void set_quorum_reachable(bool reachable, Output& out);

    // As the leader
    void become_leader(TimePoint now, Output& out);
    void propose(Record record);
    void renew(TimePoint now, Output& out);
    void send_append(TimePoint now, const Voter& peer, std::uint64_t seq, Output& out);
    void handle(TimePoint now, const Message& message, const AppendResponse& body, Output& out);
    void advance(TimePoint now, Output& out);
    void step_down(TimePoint now, const char* reason, Output& out);
    void finish_resigning(TimePoint now, Output& out);
    TimePoint hold_off_end(TimePoint now, Duration hold_off) const;
    TimePoint renewal_due() const;
    TimePoint acquisition_due() const;

    // Reconfiguration
    void consider_changes(TimePoint now, Output& out);
    void propose_and_send(TimePoint now, Record record, Output& out);
    void consider_transfer(TimePoint now, Output& out);

    // Bootstrap, recovery and reset
    void reschedule_bootstrap(TimePoint now);
    void tick_bootstrap(TimePoint now, Output& out);
    bool is_isolated(TimePoint now) const;
    void begin_attempt(TimePoint now, PreparedBootstrap prepared, Output& out);
    void decide_attempt(TimePoint now, Output& out);
    void cancel_attempt(TimePoint now, Output& out);
    void adopt_decision(TimePoint now, const PreparedBootstrap& prepared, const Record& record);
    void forget_cluster(TimePoint now);
    void update_last_term(Output& out);
    void handle(TimePoint now, const Message& message, const LastTermRequest& body, Output& out);
    void handle(TimePoint now, const Message& message, const LastTermResponse& body, Output& out);
    void handle(TimePoint now, const Message& message, const BootstrapPrepare& body, Output& out);
    void handle(TimePoint now, const Message& message, const BootstrapPrepareResponse& body,
                Output& out);
    void handle(TimePoint now, const Message& message, const BootstrapCommit& body, Output& out);
    void handle(TimePoint now, const Message& message, const BootstrapCommitResponse& body,
                Output& out);
    void handle(TimePoint now, const Message& message, const Cancel& body, Output& out);
    void handle(TimePoint now, const Message& message, const BootstrapOutcomeRequest& body,
                Output& out);

    // The annex
    void resolve_annex(TimePoint now, Message& message, Output& out);
    void repair_annex();
    bool awaits_annex() const;
    void handle(TimePoint now, const Message& message, const AnnexRequest& body, Output& out);
    void handle(TimePoint now, const Message& message, const AnnexPage& body, Output& out);

    // Leader status and queries
    StatusContext status_context(TimePoint now) const;
    void handle(TimePoint now, const Message& message, const LeaderRequest& body, Output& out);
    void handle(TimePoint now, const Message& message, const LeaderResponse& body, Output& out);

    void check_campaign() const;
    void check_leadership() const;

    // A voter takes no part in elections after a failed write, or after preparing a recovery.
    bool can_vote() const { return !write_gate_.failed() && !(state().prepared && state().record); }
    Duration spread() const { return std::chrono::milliseconds(config_.timing.spread_ms); }

    Config config_;
    Random random_;
    Ballot ballot_;
    WriteGate write_gate_;
    Mailbox mailbox_;
    Campaign campaign_;
    std::optional<LeaderLease> lease_;  // set from winning an election until stepping down
    Handover handover_;
    Standbys standbys_;
    Reconfigurator reconfigurator_;
    Bootstrap bootstrap_;
    std::optional<Error> recovery_error_;
    AnnexTransfer annexes_;
    LeaderLookup lookup_;
    GossipHints hints_;
    bool wants_to_lead_ = false;
    bool departing_ = false;
    bool resetting_ = false;
    bool quorum_reachable_ = true;
    std::uint64_t wall_clock_ = 0;
    Term inherited_term_ = 0;
    LastTerm last_term_;
    Term greatest_foreign_term_ = 0;  // becomes part of the term floor on a reset
};

}  // namespace muster::election
