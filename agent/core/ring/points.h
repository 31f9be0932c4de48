// Points holds the sorted virtual nodes of a ring and finds a key's point in a few nanoseconds
// (docs/protocol/ring.md, "Virtual nodes").
//
// A point is a 64-bit integer: a 48-bit position followed by the member's 16-bit rank. Ranks are in
// name order, so sorting the integers gives the (position, name) order that the specification
// requires. An index on the top bits of the position selects a bucket of about 8 to 16 points,
// which is searched linearly. A member with 448 points takes 3.8 kB.
//
// Invariant: the points are sorted and the index matches them. Immutable once built.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "agent/core/ring/member_set.h"

namespace muster::ring {

inline constexpr unsigned position_bits = 48;
inline constexpr std::uint64_t circle_size = std::uint64_t{1}
                                             << position_bits;  // number of positions

// Returns the position of `hash` on the circle.
constexpr std::uint64_t position_of(std::uint64_t hash) {
    return hash >> (64 - position_bits);
}

class Points {
public:
    Points() = default;  // empty
    // REQUIRES: `set` uses vnodes and is within max_members and max_points.
    explicit Points(const MemberSet& set);

    // Returns the points of `after` by merging the differences into these points. The result equals
    // Points(after), but is faster to compute when few members differ.
    // REQUIRES: these are the points of `before`.
    Points updated(const MemberSet& before, const MemberSet& after) const;

    std::size_t size() const { return points_.size(); }
    std::uint64_t position(std::size_t i) const { return points_[i] >> rank_bits; }
    std::uint32_t rank(std::size_t i) const {
        return static_cast<std::uint32_t>(points_[i] & rank_mask);
    }

    // Returns the index of the first point at or after `position`, wrapping around at the end.
    // REQUIRES: size() > 0
    std::size_t first_at(std::uint64_t position) const {
        const std::uint64_t target = position << rank_bits;
        std::size_t i = index_[position >> index_shift_];
        while (i < points_.size() && points_[i] < target)
            ++i;
        return i < points_.size() ? i : 0;
    }

    std::size_t memory() const;  // bytes
    void check() const;          // asserts the invariant; for tests

private:
    static constexpr unsigned rank_bits = 64 - position_bits;
    static constexpr std::uint64_t rank_mask = (std::uint64_t{1} << rank_bits) - 1;

    std::size_t bucket_of(std::uint64_t point) const {
        return static_cast<std::size_t>(point >> rank_bits >> index_shift_);
    }
    void bucket_sort(const std::vector<std::uint64_t>& unsorted);
    void build_index();
    void resize_index(std::size_t points);

    std::vector<std::uint64_t> points_;
    // The index of the first point of each bucket. Positions in a bucket share their top bits.
    std::vector<std::uint32_t> index_ = std::vector<std::uint32_t>(1);
    unsigned index_shift_ = position_bits;
};

// Returns the number of points that `set` needs. The result may exceed max_points.
std::uint64_t count_points(const MemberSet& set);

}  // namespace muster::ring
