#include "swim/member_table.h"

#include <algorithm>

#include "swim/base/assert.h"

namespace muster::swim {

Member* MemberTable::find(BytesView name) {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? nullptr : *found;
}

const Member* MemberTable::find(BytesView name) const {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? nullptr : *found;
}

const Member* MemberTable::find_by_address(const Endpoint& peer, BytesView self) const {
    struct Neighbours {
        const Member* last = nullptr;
        std::size_t count = 0;
    };
    const Endpoint plain = peer.plain();
    const Member* exact = nullptr;
    Neighbours live;
    Neighbours gone;
    for (const auto& member : order_) {
        if (!member->endpoint.same_host(peer))
            continue;
        if (member->endpoint.plain() == plain) {
            exact = exact == nullptr || member->is_live() ? member.get() : exact;
        } else if (member->name != self) {
            Neighbours& neighbours = member->is_live() ? live : gone;
            neighbours.last = member.get();
            ++neighbours.count;
        }
    }
    if (exact != nullptr)
        return exact;
    const Neighbours& neighbours = live.count > 0 ? live : gone;
    return neighbours.count == 1 ? neighbours.last : nullptr;
}

Duration MemberTable::round_trip(BytesView name) const {
    const Member* member = find(name);
    return member != nullptr && member->is_live() ? member->path.round_trip() : Duration::zero();
}

Duration MemberTable::longest_round_trip() const {
    constexpr std::size_t sample_size = 64;  // the order is random
    Duration longest{};
    for (std::size_t i = 0; i < std::min(order_.size(), sample_size); ++i)
        if (order_[i]->is_live())
            longest = std::max(longest, order_[i]->path.round_trip());
    return longest;
}

Member& MemberTable::insert(BytesView name, const Endpoint& endpoint, Random& random) {
    auto member = std::make_unique<Member>();
    member->name = name;
    member->endpoint = endpoint;
    Member& result = *member;
    const bool inserted = by_name_.insert(&result).second;
    MUSTER_ASSERT(inserted);
    order_.push_back(std::move(member));
    std::swap(order_.back(), order_[static_cast<std::size_t>(random.below(order_.size()))]);
    return result;
}

void MemberTable::set_state(Member& member, State state, TimePoint now) {
    const bool was_live = member.is_live();
    if (member.state == State::Suspect) {
        std::erase(suspects_, &member);
        member.suspicion.reset();
        update_deadlines(member);
        ++suspects_version_;
    }
    member.state = state;
    member.state_change = now;
    if (member.is_live() != was_live) {
        live_ = was_live ? live_ - 1 : live_ + 1;
        ++live_version_;
        last_changed_ = &member;
    }
    if (state == State::Suspect) {
        suspects_.push_back(&member);
        ++suspects_version_;
    }
}

std::vector<Bytes> MemberTable::reap(TimePoint before, BytesView self) {
    std::vector<Bytes> names;
    std::erase_if(order_, [&](const std::unique_ptr<Member>& member) {
        if (member->is_live() || member->state_change >= before || member->name == self)
            return false;
        by_name_.erase(member->name);
        last_changed_ = last_changed_ == member.get() ? nullptr : last_changed_;
        names.push_back(std::move(member->name));
        return true;
    });
    return names;
}

void MemberTable::Earliest::add(const Member& member) {
    const auto lower = [&](TimePoint& earliest, const Member*& owner, TimePoint time) {
        if (time < earliest) {
            earliest = time;
            owner = &member;
        }
    };
    const Suspicion& suspicion = *member.suspicion;
    lower(deadlines.expiry, owners[0], suspicion.deadline());
    if (suspicion.is_local)
        lower(deadlines.notify_local, owners[1], suspicion.notify_at);
    else
        lower(deadlines.notify_remote, owners[2], suspicion.notify_at);
}

MemberTable::Earliest MemberTable::find_earliest() const {
    Earliest earliest;
    for (const Member* const member : suspects_)
        earliest.add(*member);
    return earliest;
}

void MemberTable::update_deadlines(const Member& member) {
    if (!earliest_)
        return;
    if (std::ranges::count(earliest_->owners, &member) > 0)
        earliest_.reset();
    else if (member.suspicion)
        earliest_->add(member);
}

void MemberTable::check() const {
    std::size_t live = 0;
    std::size_t suspects = 0;
    for (const auto& member : order_) {
        live += member->is_live() ? 1U : 0U;
        suspects += member->state == State::Suspect ? 1U : 0U;
        MUSTER_ASSERT((member->state == State::Suspect) == (member->suspicion != nullptr));
        const auto found = by_name_.find(member->name);
        MUSTER_ASSERT(found != by_name_.end() && *found == member.get());
    }
    MUSTER_ASSERT(live == live_ && suspects == suspects_.size());
    MUSTER_ASSERT(by_name_.size() == order_.size());
    MUSTER_ASSERT(!earliest_ || earliest_->deadlines == find_earliest().deadlines);
}

}  // namespace muster::swim
