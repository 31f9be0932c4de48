// Holder is the client's side of one acquisition of a lock: which request to send next, what a
// reply means, and when the lease ends. It implements rules 1 to 4 of docs/internals/locks.md.
//
// The caller runs this loop, and acts on phase() after each step:
//
//     wait until holder.next_request_at()
//     send holder.next_request(now)
//     holder.on_reply(now, reply), or holder.on_failure() if the connection broke or timed out
//
// Pure and not thread-safe. `now` must come from a clock that counts through suspend, and must
// never decrease.
#pragma once

#include <cstdint>

#include "agent/features/locks/request.h"
#include "swim/base/result.h"

namespace muster::locks {

class Holder {
public:
    struct Options {
        Bytes name = {};
        std::uint32_t limit = 1;
        std::uint32_t ttl_ms = 0;  // 0 selects the cluster's default
        bool wait = true;          // queue if the lock is full; a grace period is always waited out
        bool keep = false;         // turn the lease into a kept hold
        // The time that the caller needs to stop its work. A first grant with no more than this
        // left is not used, but renewed first.
        Duration reserve = {};
    };

    enum class Phase : std::uint8_t {
        Acquiring,  // do not act yet
        Held,       // act until lease_end(); never reached with Options::keep
        Kept,       // the hold is in the voters' record; nothing more is sent
        // In these three, nothing is sent until release() is called.
        Lost,    // the lease ran out or the leader ended it: stop at once
        Full,    // the lock is full and Options::wait is false
        Failed,  // the request cannot succeed; last_reply() says why
        Releasing,
        Released,  // or the release was given up, because the entry has expired anyway
    };

    // REQUIRES: `id` is random, not 0, and used for no other Holder (rule 4).
    Holder(Options options, Id id);

    Phase phase(TimePoint now) const;

    // Returns when the next request is due, at the earliest `now`. Returns `never` while a request
    // is outstanding, and if there is nothing to send.
    TimePoint next_request_at(TimePoint now) const;
    // Returns a Hold, Keep or Release. Read `now` before sending it, because the lease counts from
    // then. REQUIRES: next_request_at(now) != never
    Request next_request(TimePoint now);
    // Handles the reply to the outstanding request. Never pass a late reply to an earlier request:
    // it would extend the lease beyond what the leader granted.
    void on_reply(TimePoint now, const Reply& reply);
    // Reports that the outstanding request will get no reply. It is repeated (rule 3).
    void on_failure();
    // Also records the error, unless the caller gave up before the agent's reply was overdue.
    void on_failure(TimePoint now, const Error& error);

    // Gives up the lease or the place in the queue, in any phase. Call it only when everything that
    // acted under the lease has stopped (rule 4). It abandons the outstanding request, and does not
    // end a kept hold. The caller need not wait for Released, but the next holder starts later if
    // the release does not arrive.
    void release(TimePoint now);

    // Returns when the lease ends, or TimePoint::min() before the first grant. The lease only
    // grows, except that a Lost reply ends it at once.
    TimePoint lease_end() const { return lease_end_; }
    // These describe the grant, and do not change while the lease lasts.
    Token token() const { return hold_.token; }
    std::uint32_t slot() const { return hold_.slot; }
    election::ClusterId cluster() const { return hold_.cluster; }
    Duration ttl() const { return ttl_; }
    Id id() const { return hold_.id; }
    const Options& options() const { return options_; }
    // Returns the last reply that was handled, for its reason and error text.
    const Reply& last_reply() const { return last_reply_; }
    // Returns why the last request with a known outcome failed, or an empty string if it did not.
    const std::string& last_error() const { return last_error_; }
    // Returns why the lease has ended, or is about to.
    std::string loss_cause() const;
    // Returns true if a Keep was sent and its outcome is unknown. If the phase is Lost, this member
    // may then have a kept hold, which the next Holder with Options::keep takes over.
    bool keep_in_doubt() const { return keep_in_doubt_; }

    // Asserts the invariants. Only tests call it. It assumes that no reply was forged.
    void check() const;

private:
    bool has_lease() const { return lease_end_ != TimePoint::min(); }
    void on_held(TimePoint now, const Reply& reply);
    void on_lost(TimePoint now);
    void remember_grant(const Reply& reply);

    Options options_;
    Hold hold_;  // the next request
    Phase phase_ = Phase::Acquiring;
    bool probing_;  // asking whether this member already has a kept hold
    bool keep_in_doubt_ = false;
    bool outstanding_ = false;
    TimePoint sent_at_ = TimePoint::min();  // of the last request
    TimePoint due_ = TimePoint::min();
    TimePoint lease_end_ = TimePoint::min();
    TimePoint release_deadline_ = never;
    Duration ttl_{};
    Reply last_reply_;
    std::string last_error_;
};

}  // namespace muster::locks
