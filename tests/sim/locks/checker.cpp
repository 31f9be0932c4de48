#include "tests/sim/locks/checker.h"

#include <algorithm>

#include "agent/core/election/election.h"
#include "agent/features/locks/driver/lock_driver.h"
#include "agent/features/locks/extension.h"

namespace muster::sim {

LockChecker::LockChecker(Agents& agents) : agents_(agents), world_(agents.world()) {
    world_.watch([this](HostId host, const Effects& effects) { observe(host, effects); });
}

void LockChecker::complain(const std::string& what) {
    constexpr std::size_t max_reported = 5;
    if (broken_.size() < max_reported) {
        const auto ms = std::chrono::floor<std::chrono::milliseconds>(world_.elapsed());
        broken_.push_back("at " + std::to_string(ms.count()) + " ms: " + what);
    }
}

LockChecker::Grant LockChecker::grant_of(HostId host, const locks::Holder& holder) {
    return {holder.options().name, host,
            holder.slot(),         holder.options().limit,
            holder.token(),        holder.cluster(),
            holder.ttl(),          holder.lease_end()};
}

std::string LockChecker::describe(const Grant& grant) {
    return grant.name + " on n" + std::to_string(grant.host) + " (slot " +
           std::to_string(grant.slot) + ", limit " + std::to_string(grant.limit) + ", token " +
           std::to_string(grant.token) + ")";
}

bool LockChecker::is_valid(const Grant& grant) const {
    return world_.local_time(grant.host) < grant.end;
}

// ---- Leases and kept holds ----

void LockChecker::on_held(HostId host, const locks::Holder& holder, TimePoint began) {
    const Grant grant = grant_of(host, holder);
    const bool is_new = leases_.insert_or_assign(holder.id(), grant).second;
    check_exclusion(grant.name);
    if (is_new) {
        check_token(grant, began);
        for (HostId voter = 0; voter < agents_.voters(); ++voter)
            check_covers(voter);
    }
}

void LockChecker::on_kept(HostId host, const locks::Holder& holder, TimePoint began) {
    Grant grant = grant_of(host, holder);
    grant.end = never;
    const Unkeeps& unkeeps = unkeeps_[{grant.name, host}];
    if (unkeeps.running > 0 || unkeeps.last_end > began || majority_lost_at_ >= began)
        return;  // it may already have ended
    kept_.insert_or_assign({grant.name, host}, grant);
    check_exclusion(grant.name);
    check_token(grant, began);
}

// The lease stays valid for the other checks, because the reply could as well have been lost.
void LockChecker::on_told_lost(const locks::Holder& holder) {
    const auto found = leases_.find(holder.id());
    if (found != leases_.end() && is_valid(found->second) && !revoked_.contains(holder.token())) {
        // After a reset, the new cluster rejects all tokens of the old one.
        if (holder.last_reply().cluster == found->second.cluster)
            complain("a valid lease was answered with Lost: " + describe(found->second));
    }
}

void LockChecker::begin_unkeep(const Bytes& name, HostId member) {
    kept_.erase({name, member});
    ++unkeeps_[{name, member}].running;
}

void LockChecker::end_unkeep(const Bytes& name, HostId member) {
    Unkeeps& unkeeps = unkeeps_[{name, member}];
    --unkeeps.running;
    unkeeps.last_end = world_.now();
}

void LockChecker::on_majority_lost() {
    majority_lost_at_ = world_.now();
    kept_.clear();
    claims_.clear();
}

void LockChecker::on_voters_wiped() {
    on_majority_lost();
    may_report_ = was_wiped_ = true;
}

// The set of valid holders grows only when a client handles a reply, so it is checked then.
void LockChecker::check_exclusion(const Bytes& name) {
    std::vector<const Grant*> valid;
    const auto collect = [&](const auto& grants) {
        for (const auto& [key, grant] : grants)
            if (grant.name == name && is_valid(grant))
                valid.push_back(&grant);
    };
    collect(leases_);
    collect(kept_);
    for (const Grant* grant : valid) {
        if (valid.size() > grant->limit) {
            return complain(std::to_string(valid.size()) + " holders exceed the limit of " +
                            describe(*grant));
        }
        for (const Grant* other : valid) {
            if (other != grant && other->slot == grant->slot) {
                return complain("one slot has two holders: " + describe(*grant) + " and " +
                                describe(*other));
            }
        }
    }
}

void LockChecker::check_token(const Grant& grant, TimePoint began) {
    std::vector<TokenUse>& uses = tokens_[grant.name];
    const auto greater = std::ranges::find_if(uses, [&](const TokenUse& use) {
        return (use.grant.cluster == grant.cluster || was_wiped_) &&
               use.grant.token >= grant.token && (use.grant.slot == grant.slot || use.at < began);
    });
    if (greater != uses.end())
        complain("a token went back: " + describe(grant) + " after " + describe(greater->grant));
    uses.push_back({world_.now(), grant});
}

// ---- Covers ----

void LockChecker::observe(HostId host, const Effects& effects) {
    reported_losses_ += effects.losses.size();
    if (!effects.losses.empty() && !may_report_)
        complain(world_.name(host) + " reported a loss without one: " + effects.losses.front());
    if (host >= agents_.voters())
        return;
    world_.node(host).election()->check(world_.local_time(host));
    world_.node(host).feature<LockDriver>().check();
    if (const auto& lease = world_.node(host).election()->lease())
        committed_ = std::max(committed_, lease->committed);
    if (effects.election_write)
        check_covers(host);
}

// No voter can be elected with a record that is older than a committed one.
void LockChecker::check_covers(HostId voter) {
    const election::Record* record = agents_.record(voter);
    if (record == nullptr || record->key < committed_ || leases_.empty())
        return;
    const locks::Covers covers = locks::read_extension(*record).extension.covers;
    for (const auto& [id, grant] : leases_) {
        if (is_valid(grant) &&
            std::chrono::seconds(covers[locks::bucket_of(grant.name)]) < grant.ttl) {
            return complain("the record of " + world_.name(voter) + " does not cover " +
                            describe(grant));
        }
    }
}

// ---- Jobs ----

void LockChecker::on_claimed(const locks::ClaimJob& claim, TimePoint began) {
    if (began > majority_lost_at_ &&
        claims_.try_emplace({claim.name, claim.start}, claim.id).first->second != claim.id) {
        complain("two clients claimed the period " + std::to_string(claim.start) + " of " +
                 claim.name);
    }
}

}  // namespace muster::sim
