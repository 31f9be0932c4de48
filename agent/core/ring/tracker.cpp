#include "agent/core/ring/tracker.h"

#include <algorithm>
#include <utility>

#include "agent/core/cluster/tags/service_tag.h"
#include "swim/base/assert.h"

namespace muster::ring {
namespace {

bool is_owner(const std::optional<Member>& member) {
    return member && member->weight > 0;
}

}  // namespace

Tracker::Tracker(RingConfig config, TimePoint start_time)
    : config_(std::move(config)),
      startup_end_(start_time + startup_period),
      in_use_(std::make_shared<const MemberSet>(config_.placement, std::vector<Member>())),
      since_(start_time) {}

// ---- Inputs ----

void Tracker::update_member(TimePoint now, BytesView name, Eligibility eligibility,
                            const cluster::Tags& tags, bool drained) {
    has_updates_ = true;
    if (eligibility == Eligibility::HeldOut && config_.matches_filter(tags)) {
        const Member member = member_of(name, tags, config_.tags, drained);
        held_.insert_or_assign(Bytes(name), member);
        return set_eligible(now, name, uses_held_ ? std::optional(member) : std::nullopt);
    }
    if (const auto held = held_.find(name); held != held_.end())
        held_.erase(held);
    if (eligibility == Eligibility::Eligible && config_.matches_filter(tags))
        return set_eligible(now, name, member_of(name, tags, config_.tags, drained));
    set_eligible(now, name, std::nullopt);
    // This also covers a member that failed earlier and is still in use.
    if (eligibility == Eligibility::Left && in_use_->find(name) != no_rank) {
        left_.emplace(name);
        record_change(now);
    }
}

void Tracker::set_eligible(TimePoint now, BytesView name, std::optional<Member> member) {
    const auto equals = [&member](const Member* other) {
        return other == nullptr ? !member : member == *other;
    };
    if (equals(find_eligible(name)))
        return;
    if (equals(find_in_use(name)))
        differences_.erase(Bytes(name));
    else
        differences_.insert_or_assign(Bytes(name), std::move(member));
    record_change(now);
}

void Tracker::note_instance(BytesView name, const Endpoint& member, const cluster::Tags& tags) {
    if (config_.service.empty())
        return;
    for (const cluster::ServiceTag& instance : cluster::service_tags(tags)) {
        if (instance.up && instance.name.service == config_.service) {
            instances_[Bytes(name)] = instance.endpoint(member);
            return;
        }
    }
}

void Tracker::on_join_finished() {
    apply_immediately_ = true;
}

void Tracker::record_change(TimePoint now) {
    if (first_change_ == never)
        first_change_ = now;
    last_change_ = now;
}

// ---- The last owners ----

bool Tracker::keeps_owning(const Member& used) const {
    const Member* eligible = find_eligible(used.name);
    return used.weight > 0 && eligible != nullptr && eligible->weight > 0;
}

bool Tracker::has_unheld_owner() const {
    const std::vector<Member>& used = in_use_->members();
    return std::ranges::any_of(used,
                               [this](const Member& each) {
                                   return keeps_owning(each) && !held_.contains(each.name);
                               }) ||
           std::ranges::any_of(differences_, [this](const auto& each) {
               return is_owner(each.second) && !held_.contains(each.first);
           });
}

// Decides whether the held-out members are needed, and whether the eligible set can wait.
void Tracker::protect_last_owners(TimePoint now) {
    const bool needs_held = !held_.empty() && !has_unheld_owner();
    if (needs_held != std::exchange(uses_held_, needs_held))
        for (const auto& [name, member] : held_)
            set_eligible(now, name, needs_held ? std::optional(member) : std::nullopt);
    const std::vector<Member>& used = in_use_->members();
    lacks_owner_ =
        std::ranges::none_of(used, [this](const Member& each) { return keeps_owning(each); }) &&
        std::ranges::any_of(differences_, [](const auto& each) { return is_owner(each.second); });
}

// ---- Timing ----

TimePoint Tracker::settled_at() const {
    if (first_change_ == never)
        return never;
    if (apply_immediately_)
        return last_change_;
    if (last_change_ < startup_end_ || lacks_owner_)
        return std::max(last_change_, since_ + min_change_interval);
    return std::min(last_change_ + config_.settle,
                    first_change_ + max_settle_factor * config_.settle);
}

TimePoint Tracker::next_deadline() const {
    return left_.empty() ? settled_at() : std::min(settled_at(), since_ + min_change_interval);
}

void Tracker::tick(TimePoint now, std::vector<Change>& ring_changes) {
    if (std::exchange(has_updates_, false))
        protect_last_owners(now);
    if (settled_at() <= now) {
        lacks_owner_ = false;
        apply(now, eligible_now(), ring_changes);
        differences_.clear();
        first_change_ = last_change_ = never;
        left_.clear();
    } else if (since_ + min_change_interval <= now) {
        drop_left(now, ring_changes);
    }
    apply_immediately_ = false;
}

// Removes the members that left from the set in use, and adds the owners that are waiting.
// Otherwise a rolling restart would remove members faster than they return. Other pending changes
// keep waiting.
void Tracker::drop_left(TimePoint now, std::vector<Change>& ring_changes) {
    std::erase_if(left_, [this](const Bytes& name) { return find_eligible(name) != nullptr; });
    if (left_.empty())
        return;
    std::set<Bytes, std::less<>> applied = std::exchange(left_, {});
    std::vector<Member> members;
    for (const auto& [name, member] : differences_) {
        const Member* used = find_in_use(name);
        if (member && (used == nullptr || used->weight == 0)) {
            members.push_back(*member);
            applied.insert(name);
        }
    }
    for (const Member& used : in_use_->members())
        if (!applied.contains(used.name))
            members.push_back(used);
    for (const Bytes& name : applied)
        differences_.erase(name);
    apply(now, std::make_shared<const MemberSet>(in_use_->placement(), std::move(members)),
          ring_changes);
    if (differences_.empty())
        first_change_ = last_change_ = never;
}

void Tracker::apply(TimePoint now, SharedMembers after, std::vector<Change>& ring_changes) {
    if (*after == *in_use_)
        return;
    ring_changes.push_back({config_.name, in_use_, after});
    in_use_ = std::move(after);
    since_ = now;
    ++changes_;
}

// ---- Accessors ----

const Member* Tracker::find_in_use(BytesView name) const {
    const std::uint32_t rank = in_use_->find(name);
    return rank == no_rank ? nullptr : &in_use_->members()[rank];
}

const Member* Tracker::find_eligible(BytesView name) const {
    const auto found = differences_.find(name);
    if (found == differences_.end())
        return find_in_use(name);
    const std::optional<Member>& member = found->second;
    return member ? &*member : nullptr;
}

std::size_t Tracker::eligible() const {
    std::size_t count = in_use_->members().size();
    for (const auto& [name, member] : differences_)
        if (!member)
            --count;
        else if (find_in_use(name) == nullptr)
            ++count;
    return count;
}

// Merges two sorted sequences, so MemberSet gets its members in order.
SharedMembers Tracker::eligible_now() const {
    std::vector<Member> members;
    members.reserve(eligible());
    auto used = in_use_->members().begin();
    const auto end = in_use_->members().end();
    for (const auto& [name, member] : differences_) {
        for (; used != end && used->name <= name; ++used)
            if (used->name != name)
                members.push_back(*used);
        if (member)
            members.push_back(*member);
    }
    members.insert(members.end(), used, end);
    return std::make_shared<const MemberSet>(config_.placement, std::move(members));
}

SharedMembers Tracker::pending() const {
    return differences_.empty() ? nullptr : eligible_now();
}

void Tracker::check(TimePoint now) const {
    MUSTER_ASSERT((first_change_ == never) == (last_change_ == never));
    MUSTER_ASSERT(!apply_immediately_);
    if (first_change_ == never) {
        MUSTER_ASSERT(left_.empty());
        MUSTER_ASSERT(differences_.empty());
    } else {
        MUSTER_ASSERT(next_deadline() > now);
        MUSTER_ASSERT(next_deadline() <=
                      std::max(first_change_ + max_settle_factor * config_.settle,
                               since_ + min_change_interval));
    }
}

}  // namespace muster::ring
