// Computes the deadlines of a command that runs under a lease (docs/internals/election.md, "muster
// run"). Pure: the caller passes in the time.
//
//     expiry  = (time just before the request) + (remaining time in the reply)
//     SIGTERM at expiry - grace - margin
//     SIGKILL at expiry - margin
//
// A renewal only moves the expiry forward. Once SIGTERM is due, no renewal cancels it.
#pragma once

#include <string_view>

#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::api {

struct LeaseTerms {
    Duration lease{};   // length of the lease
    Duration grace{};   // from SIGTERM to SIGKILL
    Duration margin{};  // from SIGKILL to the lease's expiry
};

// Returns 5% of the lease, but at least 20 ms.
Duration lease_margin(Duration lease);
// Returns 15% of the lease.
Duration default_grace(Duration lease);
// Fails unless the lease fits two renewals in addition to the grace period and the margin, so that
// one lost packet does not terminate the command. `remedy` says how to get a longer lease.
Result<void> validate_lease_terms(
    const LeaseTerms& terms,
    std::string_view remedy = "set a longer lease with `muster voters lease`");

class LeaseCountdown {
public:
    explicit LeaseCountdown(const LeaseTerms& terms) : terms_(terms) {}

    // Records a renewal. The agent reported `remaining` in reply to a request sent at
    // `requested_at`.
    void renewed(TimePoint requested_at, TimePoint now, Duration remaining);
    // Makes SIGTERM due now. The command gets as much of its grace period as the lease allows.
    void terminate_now(TimePoint now);

    // Returns when to poll the agent next: after half of the leader's renewal interval or a quarter
    // of the remaining lease, whichever is shorter.
    TimePoint next_poll_at(TimePoint now) const;
    TimePoint terminate_at() const { return terminate_at_; }
    TimePoint kill_at() const { return kill_at_; }
    bool is_terminating(TimePoint now) const { return now >= terminate_at_; }

private:
    LeaseTerms terms_;
    TimePoint terminate_at_ = TimePoint::min();
    TimePoint kill_at_ = TimePoint::min();
};

}  // namespace muster::api
