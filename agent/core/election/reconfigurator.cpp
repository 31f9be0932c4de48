#include "agent/core/election/reconfigurator.h"

#include <algorithm>
#include <utility>

#include "agent/core/election/once.h"

namespace muster::election {

namespace {

constexpr Duration change_timeout = std::chrono::seconds(30);
constexpr Duration spare_renewal_interval = std::chrono::seconds(2);
constexpr Duration min_transfer_backoff = std::chrono::seconds(30);
constexpr Duration max_transfer_backoff = std::chrono::minutes(10);

void finish_request(RequestId request, std::string error, Output& out) {
    RequestDone done;
    done.request = request;
    done.error = std::move(error);
    out.done.push_back(std::move(done));
}

// Returns the wall clocks of this node and of the voters that have responded in this term.
std::vector<std::uint64_t> known_wall_clocks(const LeaderContext& context, std::uint64_t own_wall) {
    std::vector<std::uint64_t> walls;
    for (const Voter& voter : context.record.voters) {
        const LeaderLease::Peer* peer = context.lease.peer(voter.id);
        if (voter.id == context.self)
            walls.push_back(own_wall);
        else if (peer != nullptr && peer->responded_at != TimePoint::min())
            walls.push_back(peer->wall);
    }
    return walls;
}

std::string unsafe_change_error(const Record& record, const Change& change) {
    std::string text =
        "cannot change the voters safely: too few voters respond, or the new voter does not";
    if (change.add && record.annex)
        text += " (the annex needs a current musterd that started with 2 MiB of free disk)";
    return text;
}

// Returns false if the change removes a voter, and the voters that must commit it have not
// responded since `asked`. The promise of a voter that has just stopped still lasts, so the lease
// cannot tell.
bool has_live_majority(TimePoint now, const LeaderContext& context, const Change& change,
                       TimePoint asked) {
    const auto is_live = [&](VoterId id) {
        return id == context.self || context.lease.responded_within(id, now, now - asked);
    };
    return change.remove == no_voter ||
           majority(with_change(context.record, change, context.lease.term()), is_live);
}

// An extension and a full table of keys together could leave no room to replace a voter.
bool has_room_for_once_key(const Record& record, const Record& next) {
    return fits(next) &&
           (next.extension_entries == 0 ||
            greatest_size(next) <= std::max(max_extended_size, greatest_size(record)));
}

}  // namespace

void Reconfigurator::end_term(Output& out) {
    if (pending_change_)
        finish_change("leadership was lost: the change may or may not have been made", out);
    for (const PendingOnce& each : pending_once_)
        finish_request(each.request, once_key_in_doubt_error, out);
    pending_once_.clear();
    pending_voter_.reset();
    unused_since_ = never;
    last_change_ = never;
}

// ---- Requests ----

Result<void> Reconfigurator::request_change(TimePoint now, const LeaderContext& context,
                                            RequestId request, const Change& change) {
    if (pending_change_)
        return Error{"another voter change is in progress"};
    if (Result<void> valid = validate_change(context.record, change, context.self); !valid)
        return valid;
    pending_change_ = PendingChange{request, change, now + change_timeout, {}};
    return {};
}

Result<void> Reconfigurator::request_once(RequestId request, const OnceKey& key) {
    if (pending_once_.size() >= max_once)
        return Error{"too many --once requests are pending"};
    pending_once_.push_back({request, key, {}});
    return {};
}

void Reconfigurator::finish_committed(Key committed, bool is_leader, Output& out) {
    const auto is_committed = [committed](Key proposed) {
        return proposed != Key{} && proposed <= committed;
    };
    if (pending_change_ && is_committed(pending_change_->proposed))
        finish_change("", out);
    std::erase_if(pending_once_, [&](const PendingOnce& each) {
        const bool done = is_committed(each.proposed);
        if (done)
            finish_request(each.request, is_leader ? "" : once_key_in_doubt_error, out);
        return done;
    });
}

void Reconfigurator::finish_change(std::string error, Output& out) {
    finish_request(pending_change_->request, std::move(error), out);
    pending_change_.reset();
}

// ---- Proposals ----

Record Reconfigurator::complete_change(TimePoint now, const Record& record) {
    last_change_ = now;
    return with_change_completed(record);
}

std::optional<Record> Reconfigurator::next_record(TimePoint now, const LeaderContext& context,
                                                  std::uint64_t own_wall, Output& out) {
    if (std::optional<Record> record = next_once_record(context, own_wall, out))
        return record;
    return next_change_record(now, context, out);
}

std::optional<Record> Reconfigurator::next_once_record(const LeaderContext& context,
                                                       std::uint64_t own_wall, Output& out) {
    while (!pending_once_.empty()) {
        Record next = context.record;
        ++next.key.index;
        next.key.term = context.lease.term();
        std::vector<std::uint64_t> walls = known_wall_clocks(context, own_wall);
        const std::uint64_t wall = majority_wall(walls, next.voters.size());
        // The requested expiry is based on this host's clock, which is often wrong soon after a
        // boot. Other hosts will evaluate it, so rebase it on the median of the voters' clocks.
        OnceKey key = pending_once_.front().key;
        const std::uint64_t median = median_wall(std::move(walls));
        const std::uint64_t lifetime = key.expiry - std::min(key.expiry, own_wall);
        key.expiry = std::min(median + std::min(lifetime, UINT64_MAX - median), max_once_expiry);
        // The key may have expired while it was queued, so it is validated only now.
        Result<void> result = validate_once_expiry(pending_once_.front().key.expiry, own_wall);
        if (result)
            result = add_once_key(key, wall, next.once);
        if (result && !has_room_for_once_key(context.record, next)) {
            result = Error{
                "the election record would be too large: use fewer --once keys, jobs or kept "
                "holds, or shorter voter names"};
        }
        if (result) {
            pending_once_.front().proposed = next.key;
            return next;
        }
        finish_request(pending_once_.front().request, result.error().text, out);
        out.done.back().code = result.error().code;
        pending_once_.erase(pending_once_.begin());
    }
    return std::nullopt;
}

std::optional<Record> Reconfigurator::next_change_record(TimePoint now,
                                                         const LeaderContext& context,
                                                         Output& out) {
    pending_voter_.reset();
    std::optional<Change> next;
    const bool requested = pending_change_ && pending_change_->proposed == Key{};
    if (requested) {
        next = pending_change_->change;
        if (const Result<void> valid = validate_change(context.record, *next, context.self);
            !valid) {
            finish_change(valid.error().text, out);
            return std::nullopt;
        }
    } else {
        next = automatic_change(now, context);
    }
    if (!next || !validate_change(context.record, *next, context.self))
        return std::nullopt;
    pending_voter_ = next->add;
    const bool too_soon = last_change_ != never && now - last_change_ < context.config.change_pause;
    const bool is_unconfirmed =
        requested &&
        !has_live_majority(now, context, *next, pending_change_->deadline - change_timeout);
    if (too_soon || is_unconfirmed || !safe_to_begin(now, context, *next)) {
        if (requested && now >= pending_change_->deadline)
            finish_change(unsafe_change_error(context.record, *next), out);
        return std::nullopt;
    }
    Record record = with_change(context.record, *next, context.lease.term());
    if (requested)
        pending_change_->proposed = record.key;
    if (!record.in_flight())
        last_change_ = now;  // otherwise the pause begins in complete_change()
    return record;
}

// ---- Renewals and transfers ----

std::vector<Voter> Reconfigurator::spares_to_renew(TimePoint now, const LeaderContext& context) {
    std::vector<Voter> targets;
    if (pending_voter_ && !context.record.in_electorate(pending_voter_->id))
        targets.push_back(*pending_voter_);
    if (spares_renewed_at_ == TimePoint::min() ||
        now - spares_renewed_at_ >= spare_renewal_interval) {
        spares_renewed_at_ = now;
        for (const Voter& spare : spares(context))
            if (!pending_voter_ || pending_voter_->id != spare.id)
                targets.push_back(spare);
    }
    return targets;
}

// Transfers back off from 30 s to 10 min, so that two nodes that both want to lead alternate
// slowly. The back-off starts over after a quiet period.
std::optional<VoterId> Reconfigurator::consider_transfer(TimePoint now,
                                                         const LeaderContext& context,
                                                         Usage usage) {
    if (usage.held || unused_since_ == never)
        unused_since_ = now;
    if (!usage.is_leader || usage.held || now < next_transfer_)
        return std::nullopt;
    const std::optional<VoterId> target =
        preferred_successor(now, context, usage.wanted, now - unused_since_, usage.yielding);
    if (target) {
        const bool was_quiet = now >= next_transfer_ + max_transfer_backoff;
        transfer_backoff_ = was_quiet ? min_transfer_backoff
                                      : std::min(2 * transfer_backoff_, max_transfer_backoff);
        next_transfer_ = now + transfer_backoff_;
    }
    return target;
}

}  // namespace muster::election
