// LeaderRequests handles clients' requests about leadership (agent/core/election/request.h). It
// replies at once where it can, and otherwise keeps the request until the election has an outcome
// or the request times out.
//
// INVARIANT: every request gets exactly one reply. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "agent/core/cluster/membership/members.h"
#include "agent/core/election/leader_status.h"
#include "agent/core/election/output.h"
#include "agent/core/election/request.h"
#include "swim/base/request.h"
#include "swim/base/time.h"

namespace muster::election {
class Election;
}

namespace muster {

class LeaderRequests {
public:
    using Reply = election::Reply;

    // What a request may read and act on. Valid for one call of submit().
    struct Context {
        TimePoint now;
        election::Election* election;  // null if this node runs no election
        election::Output& out;         // collects the election's output
        const cluster::Members& members;
        const election::LeaderStatus& leader;  // as it was before the request; set in view mode too
        bool is_candidate;                     // this node is configured as a candidate
        Duration round_trip{};                 // the longest to any member
    };

    // Starts a request. Its reply is appended to `replies` now, or by a later call of poll(). If
    // there is no election that could serve the request, the reply is an error that says why.
    void submit(const Context& context, RequestId id, const election::Request& request,
                std::vector<Reply>& replies);
    // Records that the election has completed a request. The next poll() replies to it.
    void on_done(const RequestDone& done);
    // Appends the replies of the requests that have finished or timed out.
    void poll(TimePoint now, const election::Election& election, std::vector<Reply>& replies);
    TimePoint next_deadline() const;

    // Returns true if an EnableAnnex request waits for the lock server, which owns the rows.
    bool has_annex_request() const;
    // Reports that the lock server has refused that request, or the key of the record that has it.
    void on_annex_proposed(const Result<election::Key>& key);

    // Returns true if a client has recently reported that it is waiting for this node to lead.
    bool wants_leadership(TimePoint now) const { return now < wants_until_; }
    // Returns true if a client acts as the leader in view mode.
    bool has_unfenced_lease(TimePoint now) const { return now < unfenced_until_; }

private:
    // The condition that a pending request waits for.
    enum class Until : std::uint8_t {
        LeaderKnown,
        TokenChecked,
        Done,           // the election reports the request in Output::done
        RecoveryEnded,  // the recovery has succeeded or failed
        ResetStored,    // the new voter ID is on disk
        AnnexProposed,
        AnnexStored,
    };
    struct Pending {
        Until until = Until::Done;
        Reply reply;
        TimePoint deadline = never;
        election::Term token = 0;  // for TokenChecked
        std::uint64_t lookup = 0;  // for TokenChecked: from query_leader()
        election::ClusterId attempt = election::no_cluster;  // for RecoveryEnded
        election::Key key = {};                              // for AnnexStored
    };

    // Each handler either completes `reply` or passes it to defer().
    void handle(const Context& context, const election::QueryLeader& request, Reply& reply);
    void handle(const Context& context, const election::CheckToken& request, Reply& reply);
    void handle(const Context& context, const election::LeaseClaim& request, Reply& reply);
    void handle(const Context& context, const election::Released& request, Reply& reply);
    void handle(const Context& context, const election::Resign& request, Reply& reply);
    void handle(const Context& context, const election::ChangeVoters& request, Reply& reply);
    void handle(const Context& context, const election::UseOnce& request, Reply& reply);
    void handle(const Context& context, const election::Recover& request, Reply& reply);
    void handle(const Context& context, const election::Reset& request, Reply& reply);
    void handle(const Context& context, const election::EnableAnnex& request, Reply& reply);
    bool refuse_if_held_off(TimePoint now, const Bytes& name, Reply& reply) const;
    Pending& defer(const Reply& reply, Until until, TimePoint deadline = never);
    static bool try_finish(TimePoint now, const election::Election& election, Pending& pending);
    static bool try_finish_annex(TimePoint now, const election::Election& election,
                                 Pending& pending);

    std::vector<Pending> pending_;
    std::map<Bytes, TimePoint> held_off_;  // until when each name is refused
    TimePoint wants_until_ = TimePoint::min();
    TimePoint unfenced_until_ = TimePoint::min();
};

// Returns the hash that identifies a `--once` key in the election record. The record is stored on
// disk and sent to other voters, so this function must never change.
std::uint64_t hash_once_key(BytesView key);

}  // namespace muster
