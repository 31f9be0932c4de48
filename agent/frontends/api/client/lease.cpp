#include "agent/frontends/api/client/lease.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/platform/format/duration.h"

namespace muster::api {

namespace {

constexpr Duration min_lease_margin = std::chrono::milliseconds(20);
// The leader renews eight times per lease (agent/core/election/timing.h).
constexpr int renewals_per_lease = 8;

}  // namespace

Duration lease_margin(Duration lease) {
    return std::max(min_lease_margin, lease / 20);
}

Duration default_grace(Duration lease) {
    return lease * 15 / 100;
}

Result<void> validate_lease_terms(const LeaseTerms& terms, std::string_view remedy) {
    const Duration needed = terms.grace + terms.margin + 2 * terms.lease / renewals_per_lease;
    if (needed < terms.lease)
        return {};
    return Error{fmt::format("--grace {} is too long for a lease of {}: shorten it, or {}",
                             format::duration_to_string(terms.grace),
                             format::duration_to_string(terms.lease), remedy)};
}

void LeaseCountdown::renewed(TimePoint requested_at, TimePoint now, Duration remaining) {
    if (terminate_at_ != TimePoint::min() && is_terminating(now))
        return;
    const TimePoint kill_at = requested_at + remaining - terms_.margin;
    if (kill_at > kill_at_) {
        kill_at_ = kill_at;
        terminate_at_ = kill_at - terms_.grace;
    }
}

void LeaseCountdown::terminate_now(TimePoint now) {
    if (!is_terminating(now)) {
        terminate_at_ = now;
        kill_at_ = std::min(kill_at_, now + terms_.grace);
    }
}

TimePoint LeaseCountdown::next_poll_at(TimePoint now) const {
    const Duration remaining = std::max(Duration::zero(), kill_at_ + terms_.margin - now);
    return now + std::min(terms_.lease / (2 * renewals_per_lease), remaining / 4);
}

}  // namespace muster::api
