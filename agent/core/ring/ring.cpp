#include "agent/core/ring/ring.h"

#include <fmt/format.h>

#include <map>
#include <string>
#include <utility>

#include "agent/core/ring/hash.h"
#include "agent/core/ring/rendezvous.h"

namespace muster::ring {
namespace {

bool has_points(const MemberSet& set) {
    return set.placement().algorithm == Algorithm::Vnodes;
}

Result<void> check_limits(const MemberSet& set) {
    const std::size_t members = set.members().size();
    if (members > max_members) {
        return Error{fmt::format("the ring would have {} members, more than {}: add a filter",
                                 members, max_members)};
    }
    const std::uint64_t points = count_points(set);
    if (points > max_points) {
        return Error{
            fmt::format("the ring would have {} points, more than {}: lower the member weights, or "
                        "lower vnodes on every host",
                        points, max_points)};
    }
    return {};
}

}  // namespace

Ring::Ring(SharedMembers set, Points points) : set_(std::move(set)), points_(std::move(points)) {
    std::map<BytesView, std::uint32_t> numbers;
    zones_.reserve(set_->members().size());
    for (const Member& member : set_->members()) {
        // Members of weight 0 are never candidates, so their zones must not be counted.
        const auto next = static_cast<std::uint32_t>(numbers.size());
        zones_.push_back(member.weight == 0 ? 0 : numbers.emplace(member.zone, next).first->second);
        pool_.members += member.weight > 0 ? 1U : 0U;
    }
    pool_.distinct_zones = numbers.size();
}

Result<SharedRing> Ring::build(SharedMembers set) {
    if (auto result = check_limits(*set); !result)
        return result.error();
    Points points = has_points(*set) ? Points(*set) : Points();
    return SharedRing(new Ring(std::move(set), std::move(points)));
}

Result<SharedRing> Ring::build(SharedMembers set, const Ring& before) {
    if (!has_points(*set) || !has_points(before.set()))
        return build(std::move(set));
    if (auto result = check_limits(*set); !result)
        return result.error();
    Points points = before.points_.updated(before.set(), *set);
    return SharedRing(new Ring(std::move(set), std::move(points)));
}

std::uint32_t Ring::owner(BytesView key) const {
    const std::uint64_t hash = xxh3_64(key);
    if (!has_points(*set_))
        return rendezvous_owner(*set_, hash);
    return points_.size() == 0 ? no_rank : points_.rank(points_.first_at(position_of(hash)));
}

void Ring::owners(BytesView key, OwnerRequest request, std::vector<std::uint32_t>& out) const {
    CandidatePool pool = pool_;
    pool.zones = &zones_;
    OwnerSelector selector(pool, request, out);
    const std::uint64_t hash = xxh3_64(key);
    if (!has_points(*set_)) {
        for (const std::uint32_t rank : rendezvous_order(*set_, hash))
            selector.offer(rank);
        return;
    }
    if (selector.complete())
        return;
    for (std::size_t i = points_.first_at(position_of(hash)); !selector.complete();) {
        selector.offer(points_.rank(i));
        i = i + 1 == points_.size() ? 0 : i + 1;
    }
}

std::vector<std::uint64_t> Ring::shares() const {
    std::vector<std::uint64_t> shares(set_->members().size());
    if (!has_points(*set_)) {
        for (std::size_t rank = 0; rank < shares.size() && set_->total_weight() > 0; ++rank)
            shares[rank] = circle_size * set_->members()[rank].weight / set_->total_weight();
        return shares;
    }
    // A point owns the positions after the previous point, up to and including its own. The first
    // point also owns the positions after the last point.
    std::uint64_t next = 0;
    for (std::size_t i = 0; i < points_.size(); ++i) {
        shares[points_.rank(i)] += points_.position(i) + 1 - next;
        next = points_.position(i) + 1;
    }
    if (points_.size() > 0)
        shares[points_.rank(0)] += circle_size - next;
    return shares;
}

std::size_t Ring::memory() const {
    return sizeof(Ring) + set_->memory() + points_.memory() + zones_.capacity() * sizeof(zones_[0]);
}

}  // namespace muster::ring
