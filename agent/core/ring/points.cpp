#include "agent/core/ring/points.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "agent/core/ring/hash.h"
#include "swim/base/assert.h"

namespace muster::ring {
namespace {

using Packed = std::vector<std::uint64_t>;

// Appends the member's points number `first` up to, but not including, `last`.
void append_points(BytesView name, std::uint32_t rank, std::uint32_t first, std::uint32_t last,
                   Packed& out) {
    HashSeries hash;
    hash.begin(name);
    for (std::uint32_t j = first; j < last; ++j)
        out.push_back(position_of(hash(j)) << (64 - position_bits) | rank);
}

// The points that differ between two member sets. Removed points carry their old ranks and added
// points their new ranks. Both lists are sorted and end with the sentinel no_point.
struct PointDelta {
    Packed removed;
    Packed added;
    Packed new_rank;  // indexed by old rank; 0 for a removed member
};
constexpr std::uint64_t no_point = ~std::uint64_t{0};  // no member has the rank 0xFFFF

// Records the effect of a weight change. A lower weight removes the member's highest-numbered
// points, and a higher weight adds points after them.
void compare_member(const Member& member, std::uint32_t vnodes, std::uint32_t old_rank,
                    std::uint32_t new_rank, std::uint32_t old_weight, PointDelta& delta) {
    const std::uint32_t before = vnodes * old_weight;
    const std::uint32_t after = vnodes * member.weight;
    append_points(member.name, old_rank, std::min(before, after), before, delta.removed);
    append_points(member.name, new_rank, std::min(before, after), after, delta.added);
}

PointDelta compare(const MemberSet& before, const MemberSet& after) {
    PointDelta delta;
    const std::vector<Member>& old_members = before.members();
    const std::vector<Member>& new_members = after.members();
    const std::uint32_t vnodes = after.placement().vnodes;
    delta.new_rank.resize(old_members.size());
    std::uint32_t o = 0;
    std::uint32_t n = 0;
    while (o < old_members.size() || n < new_members.size()) {
        const bool old_done = o == old_members.size();
        const int order = old_done ? 1
                          : n == new_members.size()
                              ? -1
                              : old_members[o].name.compare(new_members[n].name);
        if (order < 0) {
            append_points(old_members[o].name, o, 0, vnodes * old_members[o].weight, delta.removed);
            ++o;
        } else if (order > 0) {
            append_points(new_members[n].name, n, 0, vnodes * new_members[n].weight, delta.added);
            ++n;
        } else {
            compare_member(new_members[n], vnodes, o, n, old_members[o].weight, delta);
            delta.new_rank[o++] = n++;
        }
    }
    for (Packed* list : {&delta.removed, &delta.added}) {
        std::ranges::sort(*list);
        list->push_back(no_point);
    }
    return delta;
}

}  // namespace

std::uint64_t count_points(const MemberSet& set) {
    return set.placement().vnodes * set.total_weight();
}

Points::Points(const MemberSet& set) {
    MUSTER_ASSERT(set.members().size() <= max_members && count_points(set) <= max_points);
    Packed unsorted;
    unsorted.reserve(count_points(set));
    std::uint32_t rank = 0;
    for (const Member& member : set.members())
        append_points(member.name, rank++, 0, set.placement().vnodes * member.weight, unsorted);
    bucket_sort(unsorted);
}

// Sorts the points with a bucket sort and builds the index. The hash spreads positions evenly, so
// each bucket is short.
void Points::bucket_sort(const Packed& unsorted) {
    resize_index(unsorted.size());
    for (const std::uint64_t point : unsorted)
        ++index_[bucket_of(point)];
    std::uint32_t start = 0;
    for (std::uint32_t& first : index_)
        start += std::exchange(first, start);
    points_.resize(unsorted.size());
    for (const std::uint64_t point : unsorted)
        points_[index_[bucket_of(point)]++] = point;
    // Each index entry now holds the start of the following bucket. Shift the entries back.
    start = 0;
    for (std::uint32_t& first : index_) {
        const std::uint32_t end = std::exchange(first, start);
        std::sort(points_.begin() + start, points_.begin() + end);
        start = end;
    }
}

Points Points::updated(const MemberSet& before, const MemberSet& after) const {
    MUSTER_ASSERT(after.members().size() <= max_members && count_points(after) <= max_points);
    if (before.placement() != after.placement())
        return Points(after);
    const PointDelta delta = compare(before, after);
    // Merging visits every point, so with many changes a full rebuild is just as fast.
    if (delta.removed.size() + delta.added.size() > points_.size() / 2)
        return Points(after);
    Points result;
    result.points_.resize(points_.size() - (delta.removed.size() - 1) + (delta.added.size() - 1));
    auto out = result.points_.begin();
    auto removed = delta.removed.begin();
    auto added = delta.added.begin();
    const std::uint64_t* const new_rank = delta.new_rank.data();
    // Renumbering preserves the order of ranks, so the remaining points stay sorted.
    for (const std::uint64_t point : points_) {
        if (point == *removed) {
            ++removed;
            continue;
        }
        const std::uint64_t renumbered = (point & ~rank_mask) | new_rank[point & rank_mask];
        while (*added < renumbered)
            *out++ = *added++;
        *out++ = renumbered;
    }
    std::copy(added, delta.added.end() - 1, out);
    result.build_index();
    return result;
}

// Sizes the index to a power of two that gives 8 to 16 points per bucket on average.
void Points::resize_index(std::size_t points) {
    const auto bits = static_cast<unsigned>(std::bit_width(points / 8 | 1U)) - 1;
    index_shift_ = position_bits - bits;
    index_.assign(std::size_t{1} << bits, 0);
}

void Points::build_index() {
    resize_index(points_.size());
    std::size_t bucket = 0;
    for (std::size_t i = 0; i < points_.size(); ++i)
        for (const std::size_t last = bucket_of(points_[i]); bucket <= last; ++bucket)
            index_[bucket] = static_cast<std::uint32_t>(i);
    for (; bucket < index_.size(); ++bucket)
        index_[bucket] = static_cast<std::uint32_t>(points_.size());
}

std::size_t Points::memory() const {
    return points_.capacity() * sizeof(points_[0]) + index_.capacity() * sizeof(index_[0]);
}

void Points::check() const {
    MUSTER_ASSERT(std::ranges::is_sorted(points_));
    Points rebuilt;
    rebuilt.points_ = points_;
    rebuilt.build_index();
    MUSTER_ASSERT(index_ == rebuilt.index_ && index_shift_ == rebuilt.index_shift_);
}

}  // namespace muster::ring
