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
    const auto position = eligible_.find(name);
    if (eligibility == Eligibility::Eligible && settings_.matches_filter(tags)) {
        Member member = member_of(name, tags, settings_.tags, drained);
        if (position == eligible_.end()) {
            eligible_.emplace(Bytes(name), std::move(member));
            record_change(now);
        } else if (position->second != member) {
            position->second = std::move(member);
            record_change(now);
        }
        return;
    }
    if (position != eligible_.end()) {
        eligible_.erase(position);
        record_change(now);
    }
    // This also covers a member that failed earlier and is still in use.
    if (eligibility == Eligibility::Left && in_use_->find(name) != no_rank) {
        left_.emplace(name);
        record_change(now);
    }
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
        first_change_ = last_change_ = never;
        left_.clear();
    } else if (since_ + min_change_interval <= now) {
        drop_left(now, ring_changes);
    }
    apply_immediately_ = false;
}

// Removes the members that left from the set in use. Other pending changes keep waiting.
void Tracker::drop_left(TimePoint now, std::vector<Change>& ring_changes) {
    std::erase_if(left_, [this](const Bytes& name) { return eligible_.count(name) > 0; });
    if (left_.empty()) {
        return;
    }
    std::vector<Member> members = in_use_->members();
    std::erase_if(members, [this](const Member& member) { return left_.count(member.name) > 0; });
    left_.clear();
    apply(now, std::make_shared<const MemberSet>(in_use_->placement(), std::move(members)),
          ring_changes);
    if (in_use_is_eligible()) {
        first_change_ = last_change_ = never;
    }
}

// Returns whether eligible_now() would equal the set in use, without building it.
bool Tracker::in_use_is_eligible() const {
    return in_use_->placement() == settings_.placement &&
           std::equal(eligible_.begin(), eligible_.end(), in_use_->members().begin(),
                      in_use_->members().end(), [](const auto& entry, const Member& member) {
                          return entry.second == member;
                      });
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

SharedMembers Tracker::eligible_now() const {
    std::vector<Member> members;
    members.reserve(eligible_.size());
    for (const auto& [name, member] : eligible_) {
        members.push_back(member);
    }
    return std::make_shared<const MemberSet>(settings_.placement, std::move(members));
}

SharedMembers Tracker::pending() const {
    if (first_change_ == never || in_use_is_eligible()) {
        return nullptr;
    }
    return eligible_now();
}

void Tracker::check(TimePoint now) const {
    MUSTER_ASSERT((first_change_ == never) == (last_change_ == never));
    MUSTER_ASSERT(!apply_immediately_);
    if (first_change_ == never) {
        MUSTER_ASSERT(left_.empty());
        MUSTER_ASSERT(in_use_is_eligible());
    } else {
        MUSTER_ASSERT(next_deadline() > now);
        MUSTER_ASSERT(next_deadline() <=
                      std::max(first_change_ + max_settle_factor * settings_.settle,
                               since_ + min_change_interval));
    }
}

}  // namespace muster::ring
