// Reconfigurator chooses what the leader does next, apart from renewing its lease: which record it
// proposes (a voter change or a --once key), which non-voters it sends Appends to, and when it
// transfers leadership on its own. See docs/internals/election.md, "Changing the voters".
//
// It owns the pending requests and reports their outcome in Output::done. It neither stores nor
// sends a record; Election does that. The rules for a single change are in voter_change.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/election/output.h"
#include "agent/core/election/record.h"
#include "agent/core/election/voter_change.h"
#include "swim/base/request.h"
#include "swim/base/time.h"

namespace muster::election {

class Reconfigurator {
public:
    // Call when this node wins an election.
    void begin_term() { spares_renewed_at_ = TimePoint::min(); }
    // Fails all pending requests. Call when this node steps down.
    void end_term(Output& out);

    // ---- Requests ----

    // These queue a request.
    Result<void> request_change(TimePoint now, const LeaderContext& context, RequestId request,
                                const Change& change);
    Result<void> request_once(RequestId request, const OnceKey& key);
    bool has_pending_once() const { return !pending_once_.empty(); }
    // Completes the requests whose record is committed. A --once request fails unless `is_leader`,
    // because its command must not start without a lease.
    void finish_committed(Key committed, bool is_leader, Output& out);

    // ---- Proposals ----
    // REQUIRES: the current record is committed. The caller must propose the record it gets.

    // Returns the record that completes the change in flight in `record`.
    Record complete_change(TimePoint now, const Record& record);
    // Returns the next record, or nullopt if there is nothing to propose yet. --once keys come
    // first, then a requested change, then automatic changes. Fails the requests that are invalid
    // or have timed out. `own_wall` is this node's wall clock. REQUIRES: no change is in flight.
    std::optional<Record> next_record(TimePoint now, const LeaderContext& context,
                                      std::uint64_t own_wall, Output& out);

    // ---- Renewals and transfers ----

    // Returns the non-voters to include in the renewal round that begins now: the pending voter in
    // every round, and the other spares every 2 s.
    std::vector<Voter> spares_to_renew(TimePoint now, const LeaderContext& context);

    struct Usage {
        bool is_leader = false;  // the lease is valid and the leader is not resigning
        bool held = false;       // a holder is acting under the lease
        bool wanted = false;     // a local client is waiting to lead
        bool yielding = false;   // see Campaign::yield()
    };
    // Returns the voter to transfer leadership to now, or nullopt. Call on every tick as leader.
    std::optional<VoterId> consider_transfer(TimePoint now, const LeaderContext& context,
                                             Usage usage);

private:
    // In both structs, `proposed` is the key of the record that carries the request, or zero if
    // that record has not been proposed yet.
    struct PendingChange {
        RequestId request = 0;
        Change change;
        TimePoint deadline;
        Key proposed;
    };
    struct PendingOnce {
        RequestId request = 0;
        OnceKey key;
        Key proposed;
    };

    std::optional<Record> next_once_record(const LeaderContext& context, std::uint64_t own_wall,
                                           Output& out);
    std::optional<Record> next_change_record(TimePoint now, const LeaderContext& context,
                                             Output& out);
    void finish_change(std::string error, Output& out);

    std::optional<PendingChange> pending_change_;
    std::vector<PendingOnce> pending_once_;
    std::optional<Voter> pending_voter_;  // about to be added
    TimePoint last_change_ = never;
    TimePoint spares_renewed_at_ = TimePoint::min();
    TimePoint unused_since_ = never;  // no holder has acted under the lease since then
    TimePoint next_transfer_ = TimePoint::min();
    Duration transfer_backoff_{};
};

}  // namespace muster::election
