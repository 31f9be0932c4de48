#include "agent/ring/tracker.h"

#include <algorithm>
#include <utility>

#include "swim/base/assert.h"

namespace muster::ring {

Tracker::Tracker(RingSettings settings, TimePoint start_time)
    : settings_(std::move(settings)),
      startup_end_(start_time + startup_period),
      in_use_(std::make_shared<const MemberSet>(settings_.placement, std::vector<Member>())),
      since_(start_time) {}

// ---- Inputs ----

void Tracker::update_member(TimePoint now, BytesView name, Eligibility eligibility,
                            const cluster::Tags& tags, bool drained) {
    if (eligibility == Eligibility::Eligible && settings_.matches_filter(tags)) {
        return set_eligible(now, name, member_of(name, tags, settings_.tags, drained));
    }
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
    if (equals(find_eligible(name))) {
        return;
    }
    if (equals(find_in_use(name))) {
        differences_.erase(Bytes(name));
    } else {
        differences_.insert_or_assign(Bytes(name), std::move(member));
    }
    record_change(now);
}

void Tracker::on_join_finished() {
    apply_immediately_ = true;
}

void Tracker::record_change(TimePoint now) {
    if (first_change_ == never) {
        first_change_ = now;
    }
    last_change_ = now;
}

// ---- Timing ----

TimePoint Tracker::settled_at() const {
    if (first_change_ == never) {
        return never;
    }
    if (apply_immediately_) {
        return last_change_;
    }
    if (last_change_ < startup_end_) {
        return std::max(last_change_, since_ + min_change_interval);
    }
    return std::min(last_change_ + settings_.settle,
                    first_change_ + max_settle_factor * settings_.settle);
}

TimePoint Tracker::next_deadline() const {
    return left_.empty() ? settled_at() : std::min(settled_at(), since_ + min_change_interval);
}

void Tracker::tick(TimePoint now, std::vector<Change>& ring_changes) {
    if (settled_at() <= now) {
        apply(now, eligible_now(), ring_changes);
        differences_.clear();
        first_change_ = last_change_ = never;
        left_.clear();
    } else if (since_ + min_change_interval <= now) {
        drop_left(now, ring_changes);
    }
    apply_immediately_ = false;
}

// Removes the members that left from the set in use. Other pending changes keep waiting.
void Tracker::drop_left(TimePoint now, std::vector<Change>& ring_changes) {
    std::erase_if(left_, [this](const Bytes& name) { return find_eligible(name) != nullptr; });
    if (left_.empty()) {
        return;
    }
    std::vector<Member> members = in_use_->members();
    std::erase_if(members, [this](const Member& member) { return left_.count(member.name) > 0; });
    for (const Bytes& name : std::exchange(left_, {})) {
        differences_.erase(name);
    }
    apply(now, std::make_shared<const MemberSet>(in_use_->placement(), std::move(members)),
          ring_changes);
    if (differences_.empty()) {
        first_change_ = last_change_ = never;
    }
}

void Tracker::apply(TimePoint now, SharedMembers after, std::vector<Change>& ring_changes) {
    if (*after == *in_use_) {
        return;
    }
    ring_changes.push_back({settings_.name, in_use_, after});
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
    if (found == differences_.end()) {
        return find_in_use(name);
    }
    const std::optional<Member>& member = found->second;
    return member ? &*member : nullptr;
}

std::size_t Tracker::eligible() const {
    std::size_t count = in_use_->members().size();
    for (const auto& [name, member] : differences_) {
        if (!member) {
            --count;
        } else if (find_in_use(name) == nullptr) {
            ++count;
        }
    }
    return count;
}

// Merges two sorted sequences, so MemberSet gets its members in order.
SharedMembers Tracker::eligible_now() const {
    std::vector<Member> members;
    members.reserve(eligible());
    auto used = in_use_->members().begin();
    const auto end = in_use_->members().end();
    for (const auto& [name, member] : differences_) {
        for (; used != end && used->name <= name; ++used) {
            if (used->name != name) {
                members.push_back(*used);
            }
        }
        if (member) {
            members.push_back(*member);
        }
    }
    members.insert(members.end(), used, end);
    return std::make_shared<const MemberSet>(settings_.placement, std::move(members));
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
                      std::max(first_change_ + max_settle_factor * settings_.settle,
                               since_ + min_change_interval));
    }
}

}  // namespace muster::ring
