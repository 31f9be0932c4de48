// The numbered rules are in docs/internals/locks.md.
#include "agent/features/locks/holder.h"

#include <algorithm>
#include <utility>

#include "swim/base/assert.h"

namespace muster::locks {

namespace {

// Frequent renewals leave most of the TTL for surviving a failover.
constexpr int renewals_per_ttl = 16;

}  // namespace

Holder::Holder(Options options, Id id) : options_(std::move(options)), probing_(options_.keep) {
    hold_.name = options_.name;
    hold_.id = id;
    hold_.limit = options_.limit;
    hold_.ttl_ms = options_.ttl_ms;
    hold_.wait = options_.wait;
}

Holder::Phase Holder::phase(TimePoint now) const {
    const bool active = phase_ == Phase::Acquiring || phase_ == Phase::Held;
    if (active && has_lease() && now >= lease_end_)
        return Phase::Lost;
    return now >= release_deadline_ ? Phase::Released : phase_;
}

TimePoint Holder::next_request_at(TimePoint now) const {
    const Phase current = phase(now);
    const bool sends =
        current == Phase::Acquiring || current == Phase::Held || current == Phase::Releasing;
    return sends && !outstanding_ ? std::max(due_, now) : never;
}

Request Holder::next_request(TimePoint now) {
    outstanding_ = true;
    sent_at_ = now;
    due_ = now + retry_interval;
    if (phase_ == Phase::Releasing)
        return Release{hold_.name, hold_.id};
    if (options_.keep && (probing_ || has_lease())) {
        keep_in_doubt_ = has_lease();
        Keep keep{hold_};
        if (probing_)
            keep.hold.token = 0;
        return keep;
    }
    return hold_;
}

void Holder::on_reply(TimePoint now, const Reply& reply) {
    if (!std::exchange(outstanding_, false))
        return;
    // A lease that has run out stays lost, whatever the reply says (rule 2).
    phase_ = phase(now);
    if (phase_ == Phase::Releasing && reply.state != State::Unavailable)
        phase_ = Phase::Released;
    if (phase_ != Phase::Acquiring && phase_ != Phase::Held)
        return;
    last_reply_ = reply;
    last_error_ = reply.error;
    switch (reply.state) {
        case State::Held:
            return on_held(now, reply);
        case State::Lost:
            return on_lost(now);
        case State::Kept:
            if (options_.keep) {
                remember_grant(reply);
                keep_in_doubt_ = false;
                phase_ = Phase::Kept;
            }
            return;
        case State::Waiting:
            if (!has_lease() && !probing_) {
                hold_.place = reply.place;
                hold_.cluster = reply.cluster;
                if (!options_.wait && reply.reason == Reason::Full)
                    phase_ = Phase::Full;
                // Another client of this member may have made a kept hold meanwhile.
                probing_ = options_.keep && reply.reason == Reason::Full;
            }
            return;
        case State::Unavailable:
            if (!has_lease() && reply.reason == Reason::NoVoters)
                phase_ = Phase::Failed;
            return;
        case State::Refused:
            // A refusal does not end a lease, and the next renewal may succeed.
            if (phase_ == Phase::Acquiring) {
                keep_in_doubt_ = false;
                phase_ = Phase::Failed;
            }
            return;
        default:
            return;
    }
}

void Holder::on_held(TimePoint now, const Reply& reply) {
    const Duration granted = std::chrono::milliseconds(reply.ttl_ms);
    // The leader read the request after sent_at_, so its entry outlasts this (rule 1).
    const TimePoint end = sent_at_ + granted;
    if (!has_lease()) {
        if (probing_ || end - now <= options_.reserve)
            return;
        remember_grant(reply);
        ttl_ = granted;
        // Name the TTL from now on, because the next leader may have a different default.
        hold_.ttl_ms = reply.ttl_ms;
        hold_.wait = false;
        lease_end_ = end;
        if (options_.keep) {
            due_ = now;
            return;
        }
        phase_ = Phase::Held;
    } else if (reply.token != hold_.token || reply.slot != hold_.slot ||
               reply.cluster != hold_.cluster) {
        return on_lost(now);  // a different grant, which does not continue this lease
    }
    lease_end_ = std::max(lease_end_, end);
    if (phase_ == Phase::Held)
        due_ = sent_at_ + std::max(retry_interval, ttl_ / renewals_per_ttl);
}

void Holder::on_lost(TimePoint now) {
    const bool was_probe = std::exchange(probing_, false);
    if (was_probe && !has_lease()) {
        due_ = now;  // this member keeps nothing, so acquire the lock as usual
        return;
    }
    // The lease may have become a kept hold that another client of this member has taken over.
    if (!was_probe && keep_in_doubt_ && last_reply_.reason != Reason::Revoked) {
        probing_ = true;
        due_ = now;
        return;
    }
    if (last_error_.empty())
        last_error_ = "the leader has ended the lease";
    phase_ = Phase::Lost;
    lease_end_ = std::min(lease_end_, now);
}

void Holder::remember_grant(const Reply& reply) {
    hold_.place = reply.place;
    hold_.token = reply.token;
    hold_.slot = reply.slot;
    hold_.cluster = reply.cluster;
}

void Holder::on_failure() {
    outstanding_ = false;
}

void Holder::on_failure(TimePoint now, const Error& error) {
    on_failure();
    // A healthy agent waits this long for the leader, which may outlast the lease.
    if (error.code != ErrorCode::AgentSilent ||
        now - sent_at_ >= renewal_timeout(ttl_) + retry_interval) {
        last_error_ = error.text;
    }
}

std::string Holder::loss_cause() const {
    return last_error_.empty() ? "the lease was not renewed in time (was this process suspended, "
                                 "the host overloaded, or the link to the leader slow?)"
                               : last_error_;
}

void Holder::release(TimePoint now) {
    if (phase_ == Phase::Releasing || phase_ == Phase::Released)
        return;
    outstanding_ = false;
    if (phase_ == Phase::Kept || sent_at_ == TimePoint::min()) {
        phase_ = Phase::Released;
        return;
    }
    phase_ = Phase::Releasing;
    due_ = now;
    release_deadline_ = now + std::max(ttl_, waiter_timeout);
}

void Holder::check() const {
    MUSTER_ASSERT(hold_.id != 0);
    MUSTER_ASSERT(phase_ != Phase::Held || (has_lease() && !options_.keep));
    MUSTER_ASSERT(phase_ != Phase::Kept || (options_.keep && hold_.token != 0 && !keep_in_doubt_));
    MUSTER_ASSERT(options_.keep || (!probing_ && !keep_in_doubt_));
    MUSTER_ASSERT(phase_ != Phase::Releasing || release_deadline_ != never);
    if (!has_lease())
        return;
    // The lease counts from before a request was sent (rule 1).
    MUSTER_ASSERT(lease_end_ <= sent_at_ + ttl_);
    // Each renewal names the grant, so that the next leader can accept it as a reclaim (rule 11).
    MUSTER_ASSERT(hold_.token != 0 && std::chrono::milliseconds(hold_.ttl_ms) == ttl_);
}

}  // namespace muster::locks
