// Client requests about locks and jobs, as passed to LockDriver::submit(), and what the node
// reports about them. docs/internals/locks.md describes the protocol.
//
// Each request gets exactly one Reply, within max_request_timeout. Every request may be repeated
// with the same values, on any connection and after a restart of the agent.
//
// This header needs no library, so that clients can check their input against the same limits.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "agent/core/election/ids.h"
#include "swim/base/bytes.h"
#include "swim/base/lookup.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::locks {

// ---- Limits ----

inline constexpr std::size_t max_name_size = 64;  // of a lock or a job
inline constexpr std::uint32_t max_limit = 256;
inline constexpr std::uint32_t min_ttl_ms = 2000;  // a TTL is a whole number of seconds
inline constexpr std::uint32_t max_ttl_ms = 60000;
inline constexpr std::size_t max_entries = 2048;  // holders and waiters in the cluster
inline constexpr std::size_t max_kept = 256;      // kept holds in the cluster
inline constexpr std::size_t max_jobs = 1000;     // jobs whose last period has not long ended
inline constexpr std::size_t max_pending = 4096;  // unanswered requests on one agent
// Beyond any of these, the kept holds and jobs move from the voters' record to its annex.
inline constexpr std::size_t max_kept_in_record = 8;
inline constexpr std::size_t max_jobs_in_record = 32;
inline constexpr std::size_t max_record_bytes = 900;
inline constexpr std::uint64_t min_period_s = 60;
inline constexpr std::uint64_t max_period_s = std::uint64_t{366} * 24 * 3600;
// A period can be claimed from this long before its start until this long after its end.
inline constexpr std::uint64_t max_clock_skew_s = 30;

// The agent waits this long for the leader. For a renewal or on a slow link it waits longer, but
// must reply within the 3 s that clients allow.
inline constexpr Duration request_timeout = std::chrono::seconds(1);
inline constexpr Duration max_request_timeout = std::chrono::milliseconds(2750);
// A renewal may use a quarter of its lease, because a queue can fill before any probe has shown it.
constexpr Duration renewal_timeout(Duration ttl) {
    return std::clamp(ttl / 4, request_timeout, max_request_timeout);
}
// The agent repeats a request at this interval. A client should not repeat one more often either.
inline constexpr Duration retry_interval = std::chrono::milliseconds(250);
// A waiter leaves the queue if it sends no request for this long.
inline constexpr Duration waiter_timeout = std::chrono::seconds(3);

// Identifies one acquisition or claim. The client draws it at random. It is never 0.
using Id = std::uint64_t;
// Fencing tokens and places in a queue come from one counter: term * 2^32 + n. 0 means none.
using Token = std::uint64_t;
using Place = std::uint64_t;

// ---- Requests ----

// Acquires or renews a lease. The reply is Held, Waiting or Lost, or Kept after a Keep. A client
// that stops waiting must send Release, because it has a place in the queue.
struct Hold {
    Bytes name;
    Id id = 0;
    std::uint32_t limit = 1;
    std::uint32_t ttl_ms = 0;  // 0 means 10 s or four leader leases, whichever is longer
    bool wait = false;         // delay a Waiting reply for up to request_timeout
    // These four repeat the last reply that was Held or Waiting.
    Place place = 0;
    Token token = 0;
    std::uint32_t slot = 0;
    election::ClusterId cluster = election::no_cluster;
};

// Ends a lease or leaves the queue. The reply is Released. It does not end a kept hold.
struct Release {
    Bytes name;
    Id id = 0;
};

// Turns a lease into a kept hold, which belongs to this member and never expires. Repeat it while
// the reply is Held, which renews the lease, or Waiting. It ends with Kept or Lost.
//
// Without a token, it gives a new token to the hold that this member already keeps. The reply is
// Lost if there is none. `hold.id` can then still be used to acquire the lock.
struct Keep {
    Hold hold;
};

// Ends the kept holds of a member whose token is at most `token`. The reply is Released, also if
// there were none. Reply::token and Reply::slot are those of the newest one, or 0.
struct Unkeep {
    Bytes name;
    Bytes member;     // empty means this member
    Token token = 0;  // 0 means that the agent looks the token up first
};

// Lists holders and waiters. The reply is Listed. The agent fetches all pages from the leader, and
// request_timeout applies to each page.
struct List {
    Bytes name;  // empty means all locks
};

// Claims one period of a job. The reply is Claimed for at most one `id`, and Taken for the others.
//
// With `exit_code`, it claims nothing, but adds the outcome of the run to the claim with these
// values. The reply is then Released, also if that claim has been removed or replaced.
struct ClaimJob {
    Bytes name;
    Id id = 0;
    std::uint64_t start = 0;   // of the period, in Unix seconds by the client's clock
    std::uint64_t period = 0;  // its length in seconds
    std::optional<std::uint8_t> exit_code = {};
};

// Stops relaying an earlier request whose client has disconnected, so that the lock is not granted
// to it. That request completes as Unavailable. This one completes at once as Released.
struct Cancel {
    std::uint64_t request = 0;
};

// Ends the lease with this token: its next renewal is answered with Lost. The slot stays taken
// until the holder releases it or the lease runs out, which takes at most Reply::grace_ms. The
// reply is Released, or Lost if there is no such holder, or Kept if it is a kept hold. A change of
// leader can cancel a revocation, so repeat the request until Reply::grace_ms is 0.
struct Revoke {
    Bytes name;
    Token token = 0;
};

// Lists the jobs. The reply is Listed. Pages are fetched as for List.
struct ListJobs {};

// Removes a job, so that its last period can be claimed again. The reply is Released, with a token
// if the job existed. After Unavailable, repeat the request with that reply's token.
struct RemoveJob {
    Bytes name;
    std::uint64_t hash = 0;  // identifies the job if the name is empty
    Token token = 0;         // identifies its last claim; 0 means that the agent looks it up first
};

using Request =
    std::variant<Hold, Release, Keep, Unkeep, List, ClaimJob, Cancel, Revoke, ListJobs, RemoveJob>;

// ---- Replies ----

// The numbers of State and Reason are sent to other agents, so add new values at the end.
enum class State : std::uint8_t {
    Held,
    Waiting,
    Lost,         // the lease has ended: stop at once, and never use the ID again
    Unavailable,  // the outcome is unknown: repeat the request after retry_interval
    Refused,      // the request is invalid or exceeds a limit; a lease is neither renewed nor ended
    Kept,
    Released,
    Listed,
    Claimed,
    Taken,
};

enum class Reason : std::uint8_t {
    None,
    // Waiting, and Held in reply to a Keep:
    Full,    // all slots are held or are due to earlier waiters
    Grace,   // a new leader is waiting for the holders of its predecessor
    Commit,  // the voters are storing a change; also given with Unavailable
    // Unavailable. A holder keeps trying in all cases. Others should give up on the first.
    NoVoters,  // the cluster has no voters, or this agent's election is off
    Reserved,  // unused; it keeps the numbers of the later reasons, which are on the wire
    NoLeader,  // there is no leader, or it does not respond
    Busy,      // max_pending
    // Refused:
    Invalid,      // see validate()
    TableFull,    // max_entries
    TooManyKept,  // max_kept
    TooManyJobs,  // max_jobs
    RecordFull,   // the voters' record has no room, and the annex cannot be used
    Clock,        // the period is too far from the voters' clocks
    // Lost:
    Revoked,  // see Revoke
};
inline constexpr Reason last_reason = Reason::Revoked;

// These return the names that the API uses.
inline const char* to_string(State state) {
    return enum_name(state, {"held", "waiting", "lost", "unavailable", "refused", "kept",
                             "released", "listed", "claimed", "taken"});
}
inline const char* to_string(Reason reason) {
    return enum_name(reason, {"", "full", "grace", "commit", "no-voters", "reserved", "no-leader",
                              "busy", "invalid", "table-full", "too-many-kept", "too-many-jobs",
                              "record-full", "clock", "revoked"});
}

// One holder or waiter in a listing.
struct Entry {
    Bytes name;
    Bytes member;
    State state = State::Held;  // Held, Kept or Waiting
    std::uint32_t limit = 1;    // as this client requested it
    std::uint32_t slot = 0;     // holders only
    Token token = 0;            // holders only
    Place place = 0;            // waiters only
    std::uint32_t ttl_ms = 0;   // the length of the lease; 0 for a kept hold
    // The time since the grant, or since it began to wait. It is unknown if the leader learned of
    // the holder from a reclaim.
    std::optional<std::uint64_t> age_ms = {};
    bool revoked = false;
    bool operator==(const Entry&) const = default;
};

// One job in a listing, with its last period in Unix seconds.
struct JobEntry {
    std::uint64_t hash = 0;  // see make_job()
    Bytes name = {};         // this and the member are empty if the leader does not know them
    Bytes member = {};
    std::uint64_t start = 0;
    std::uint64_t end = 0;
    std::optional<std::uint8_t> exit_code = {};  // once the run has reported it
    bool operator==(const JobEntry&) const = default;
};

struct Reply {
    std::uint64_t request = 0;
    State state = State::Unavailable;
    Reason reason = Reason::None;
    // With Unavailable and Refused: what is wrong, and what to do about it. With Lost: why, if
    // known.
    std::string error;
    Place place = 0;
    Token token = 0;
    std::uint32_t slot = 0;  // counted from 0
    election::ClusterId cluster = election::no_cluster;
    std::uint32_t ttl_ms = 0;    // Held: the lease, counted from before the request was sent
    std::uint32_t grace_ms = 0;  // with Reason::Grace: the time until the grace period ends
    // Listed: sorted by name, then holders by slot, then waiters by place.
    std::vector<Entry> entries;
    std::vector<JobEntry> jobs = {};             // sorted by hash
    std::optional<std::uint8_t> exit_code = {};  // Taken: that of the run, once it has reported it
};

inline Result<void> validate_name(BytesView name) {
    if (name.empty() || name.size() > max_name_size)
        return Error{"the name must have 1 to 64 bytes, got " + std::to_string(name.size())};
    return {};
}
inline Result<void> validate(const Release& request) {
    if (request.id == 0)
        return Error{"the ID must not be 0"};
    return validate_name(request.name);
}
inline Result<void> validate(const Hold& request) {
    if (request.limit == 0 || request.limit > max_limit)
        return Error{"the limit must be 1 to 256, got " + std::to_string(request.limit)};
    const std::uint32_t ttl = request.ttl_ms;
    if (ttl != 0 && (ttl < min_ttl_ms || ttl > max_ttl_ms || ttl % 1000 != 0))
        return Error{"the TTL must be 2 to 60 whole seconds, got " + std::to_string(ttl) + " ms"};
    if (request.slot >= max_limit)
        return Error{"the slot must be 0 to 255, got " + std::to_string(request.slot)};
    return validate(Release{request.name, request.id});
}
inline Result<void> validate(const Keep& request) {
    return validate(request.hold);
}
inline Result<void> validate(const Unkeep& request) {
    if (request.member.size() > 255)
        return Error{"the member's name must have at most 255 bytes"};
    return validate_name(request.name);
}
inline Result<void> validate(const List& request) {
    if (request.name.empty())
        return {};
    return validate_name(request.name);
}
inline Result<void> validate(const ClaimJob& request) {
    if (request.period < min_period_s || request.period > max_period_s) {
        return Error{"the period must be 1 minute to 366 days, got " +
                     std::to_string(request.period) + " s"};
    }
    if (request.start > UINT32_MAX - request.period)
        return Error{"the period must end before the year 2106 (check this host's clock)"};
    return validate(Release{request.name, request.id});
}
inline Result<void> validate(const Revoke& request) {
    if (request.token == 0)
        return Error{"the token must not be 0"};
    return validate_name(request.name);
}
inline Result<void> validate(const ListJobs& /*request*/) {
    return {};
}
inline Result<void> validate(const RemoveJob& request) {
    if (request.name.empty() && request.hash != 0)
        return {};
    return validate_name(request.name);
}
inline Result<void> validate(const Cancel& /*request*/) {
    return {};
}

// ---- Status ----

struct Stats {
    // The leader's table. All are 0 on other members.
    std::size_t holders = 0, waiters = 0, kept = 0, jobs = 0;
    std::size_t record_bytes = 0;  // see max_record_bytes
    std::uint32_t grace_ms = 0;    // until the last grace period ends
    std::size_t mirrors = 0;       // the other voters that mirror the table
    bool mirrored = false;         // a successor could adopt it if this leader crashed now
                                   // On every voter, as its record shows them.
    std::vector<Entry> kept_holds;
    std::size_t annex_bytes = 0;  // 0 without an annex

    // What this agent has done as the leader since it started.
    std::uint64_t grants = 0, reclaims = 0, expirations = 0, tables_adopted = 0;
    std::uint64_t mirrors_adopted = 0, revocations = 0;
};

}  // namespace muster::locks
