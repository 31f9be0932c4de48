// Commands for named locks, semaphores and periodic jobs (docs/locks.md). Any member accepts them
// and relays them to the leader.
//
// A failure that may pass by itself, such as an election, is not an error. The reply then has the
// state `unavailable`, and the client repeats the request. An error means that repeating it is
// pointless until an operator acts, and its text says what to do. These errors have a code:
//
//     ErrorCode::NoVoters   "no-voters"   the cluster has no voters
//     ErrorCode::LockLimit  "lock-limit"  no room for another entry, kept hold or job
//
// A request with a token gets `unavailable` instead of the first, so that a holder keeps trying
// until its lease ends.
//
// IDs, places and tokens do not fit a JSON number, so they are sent as decimal strings. Requests
// may also have them as numbers.
#pragma once

#include "agent/features/locks/request.h"
#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

// Acquires or renews a hold (`lock-hold`), or makes it a kept hold (`lock-keep`).
struct LockRequest {
    Bytes name = {};
    std::uint64_t id = 0;     // random and not 0; identifies one acquisition
    std::uint64_t limit = 0;  // the number of slots; 0 selects 1
    Duration ttl = {};        // whole seconds, in nanoseconds; 0 selects the cluster's default
    bool wait = false;        // delay a `waiting` reply for up to a second, until a slot is free
    // The rest repeats the last `held` or `waiting` reply. A new leader restores the entry from it.
    std::uint64_t place = 0;
    std::uint64_t token = 0;
    std::uint64_t slot = 0;
    Bytes cluster = {};

    Fields fields() {
        return {{"Name", name},
                {"ID", id, Field::Decimal},
                {"Limit", limit, Field::OmitIfEmpty},
                {"Ttl", ttl, Field::OmitIfEmpty},
                {"Wait", wait, Field::OmitIfEmpty},
                {"Place", place, Field::Decimal | Field::OmitIfEmpty},
                {"Token", token, Field::Decimal | Field::OmitIfEmpty},
                {"Slot", slot, Field::OmitIfEmpty},
                {"ClusterID", cluster, Field::OmitIfEmpty}};
    }
    Result<void> validate() const;
    // REQUIRES: validate() returns no error.
    locks::Hold to_hold() const;
};

// The reply to every command here but the listings. Unused fields are 0 or empty.
struct LockReply {
    Keyword<locks::State> state = {};
    Bytes reason = {};  // `waiting`: see locks::Reason. `unavailable`: a sentence for people.
    Duration ttl = {};  // `held`: how long the hold lasts, counted from before the request
    std::uint64_t place = 0;
    std::uint64_t token = 0;  // the fencing token
    std::uint64_t slot = 0;   // from 0
    Bytes cluster = {};       // 16 hex digits
    Duration grace = {};      // with the reason `grace`: the time until the grace period ends
    std::optional<std::uint64_t> exit_code =
        {};  // `taken`: that of the run, once it has reported it

    Fields fields() {
        return {{"State", state},
                {"Reason", reason},
                {"Ttl", ttl},
                {"Place", place, Field::Decimal},
                {"Token", token, Field::Decimal},
                {"Slot", slot},
                {"ClusterID", cluster},
                {"Grace", grace, Field::OmitIfEmpty},
                {"ExitCode", exit_code, Field::OmitIfEmpty}};
    }
};

// Ends a hold, or leaves the queue. The state is `released` even if the ID has no entry.
struct LockReleaseRequest {
    Bytes name = {};
    std::uint64_t id = 0;

    Fields fields() { return {{"Name", name}, {"ID", id, Field::Decimal}}; }
    Result<void> validate() const;
};

// Ends a member's kept hold. The state is `released` even if there is none. The reply's token is
// then 0.
struct LockUnkeepRequest {
    Bytes name = {};
    Bytes member = {};        // empty selects this agent
    std::uint64_t token = 0;  // spares a hold with a greater token; 0 selects the current one

    Fields fields() {
        return {{"Name", name},
                {"Member", member, Field::OmitIfEmpty},
                {"Token", token, Field::Decimal | Field::OmitIfEmpty}};
    }
    Result<void> validate() const;
};

// Claims one period of a job. At most one ID gets `claimed` for it, however often it asks.
struct JobClaimRequest {
    Bytes name = {};
    std::uint64_t id = 0;     // random and not 0
    std::uint64_t start = 0;  // of the period, in seconds since 1970
    Duration every = {};      // the period's length: whole seconds, in nanoseconds

    Fields fields() {
        return {{"Name", name}, {"ID", id, Field::Decimal}, {"Start", start}, {"Every", every}};
    }
    Result<void> validate() const;
    // REQUIRES: validate() returns no error.
    locks::ClaimJob to_claim() const;
};

// Stores the outcome of a run with its claim. The state is `released` even if the claim is gone.
struct JobFinishRequest {
    JobClaimRequest claim = {};
    std::optional<std::uint64_t> exit_code = {};  // required

    Fields fields() {
        Fields all = claim.fields();
        all.emplace_back("ExitCode", exit_code);
        return all;
    }
    Result<void> validate() const;
    // REQUIRES: validate() returns no error.
    locks::ClaimJob to_claim() const;
};

// Ends another client's lease. The state is `released`, and Grace is the longest time until the
// slot is free. It is `lost` if no holder has this token, and `kept` for a kept hold, which stays.
struct LockRevokeRequest {
    Bytes name = {};
    std::uint64_t token = 0;

    Fields fields() { return {{"Name", name}, {"Token", token, Field::Decimal}}; }
    Result<void> validate() const;
};

// Removes a job, so that its last period can be claimed again. The state is `released` even if
// there is none. The reply's token is then 0.
struct JobRemoveRequest {
    Bytes name = {};
    Bytes id = {};            // JobInfo::id, instead of the name
    std::uint64_t token = 0;  // from an `unavailable` reply, so that a retry spares a newer claim

    Fields fields() {
        return {{"Name", name, Field::OmitIfEmpty},
                {"ID", id, Field::OmitIfEmpty},
                {"Token", token, Field::Decimal | Field::OmitIfEmpty}};
    }
    Result<void> validate() const;
    locks::RemoveJob to_removal() const;
};

// ---- The listings ----

struct LockHolder {
    Bytes member = {};
    std::uint64_t slot = 0;
    std::uint64_t token = 0;
    Duration ttl = {};  // the length of its lease; 0 for a kept hold
    bool kept = false;
    std::optional<Duration> age = {};  // since the grant; nullopt if the leader does not know
    bool revoked = false;

    Fields fields() {
        return {{"Member", "member", member},
                {"Slot", "slot", slot},
                {"Token", "token", token, Field::Decimal},
                {"Ttl", "ttl_ms", ttl, Field::WholeMillis},
                {"Kept", "kept", kept},
                {"Age", "age_ms", age, Field::WholeMillis},
                {"Revoked", "revoked", revoked}};
    }
};

struct LockWaiter {
    Bytes member = {};
    std::uint64_t place = 0;
    std::optional<Duration> age = {};  // since it began to wait

    Fields fields() {
        return {{"Member", "member", member},
                {"Place", "place", place, Field::Decimal},
                {"Age", "age_ms", age, Field::WholeMillis}};
    }
};

struct LockInfo {
    Bytes name = {};
    std::uint64_t limit = 0;               // the holders' smallest, or else the first waiter's
    std::vector<LockHolder> holders = {};  // sorted by slot
    std::vector<LockWaiter> waiters = {};  // in the order of arrival

    Fields fields() {
        return {{"Name", "name", name},
                {"Limit", "limit", limit},
                {"Holders", "holders", holders},
                {"Waiters", "waiters", waiters}};
    }
};

// The agent reads all of the leader's pages. Besides the errors above, the command fails with
// ErrorCode::NoLeader ("no-leader") if no leader responds. Trying again may then succeed.
struct LocksRequest {
    Bytes name = {};  // empty selects all locks

    Fields fields() { return {{"Name", name}}; }
    Result<void> validate() const;
};

struct LocksReply {
    std::vector<LockInfo> locks = {};  // sorted by name; only those with a holder or a waiter

    Fields fields() { return {{"Locks", "locks", locks}}; }
    // Groups the entries of a listing by name. REQUIRES: they are sorted as in locks::Reply.
    static LocksReply of(const std::vector<muster::locks::Entry>& entries);
};

// Returns the 12 hex digits that identify the job whose name has this hash.
Bytes job_id(std::uint64_t hash);

struct JobInfo {
    Bytes id = {};              // see job_id()
    Bytes name = {};            // empty if unknown
    Bytes member = {};          // the member that claimed the last period; empty if unknown
    std::int64_t start_ns = 0;  // of that period
    std::int64_t end_ns = 0;
    std::optional<std::uint64_t> exit_code = {};  // of that period's run, once it has reported it

    Fields fields() {
        return {{"ID", "id", id},
                {"Name", "name", name, Field::JsonNullIfEmpty},
                {"Member", "member", member, Field::JsonNullIfEmpty},
                {"Start", "start", start_ns, Field::Timestamp},
                {"End", "end", end_ns, Field::Timestamp},
                {"ExitCode", "exit_code", exit_code, Field::OmitIfEmpty}};
    }
};

// The command `jobs` fails as `locks` does.
struct JobsReply {
    std::vector<JobInfo> jobs = {};  // sorted by name, with the unnamed ones last

    Fields fields() { return {{"Jobs", "jobs", jobs}}; }
    static JobsReply of(const std::vector<locks::JobEntry>& entries);
};

namespace commands {
inline constexpr Command<LockRequest, LockReply> lock_hold{"lock-hold", TakeLocks};
inline constexpr Command<LockReleaseRequest, LockReply> lock_release{"lock-release", TakeLocks};
inline constexpr Command<LockRequest, LockReply> lock_keep{"lock-keep", Write};
inline constexpr Command<LockUnkeepRequest, LockReply> lock_unkeep{"lock-unkeep", Write};
inline constexpr Command<JobClaimRequest, LockReply> job_claim{"job-claim", TakeLocks};
inline constexpr Command<JobFinishRequest, LockReply> job_finish{"job-finish", TakeLocks};
inline constexpr Command<LocksRequest, LocksReply> locks{"locks", Read};
inline constexpr Command<LockRevokeRequest, LockReply> lock_revoke{"lock-revoke", Write};
inline constexpr Command<NoBody, JobsReply> jobs{"jobs", Read};
inline constexpr Command<JobRemoveRequest, LockReply> job_remove{"job-remove", Write};
}  // namespace commands

}  // namespace muster::api
