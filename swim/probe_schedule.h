// A probe schedule that all muster agents compute independently from the member names and the wall
// clock. Each member is probed exactly once per interval, instead of a random number of times
// (docs/internals/detection.md, "Probe slots").
//
// Agents do not coordinate. One with a different member list or clock effectively probes at random,
// which is no worse than memberlist. Pure. The caller supplies the offset of the wall clock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "swim/config.h"
#include "swim/member_table.h"

namespace muster::swim {

// Returns how many ranks ahead of itself each of n members probes in `round`. Each value from 1 to
// n - 1 occurs once in the n - 1 rounds that start at a multiple of n - 1.
//
//     m = n - 1, e = round div m, j = round mod m:   1 + (a j + b) mod m
//
// a and b are derived from XXH3-64(e, n), and a is coprime to m. REQUIRES: n >= 2
std::size_t slot_distance(std::uint64_t round, std::size_t n);

class ProbeSchedule {
public:
    ProbeSchedule(const Config& config, const MemberTable& table)
        : config_(config), table_(table) {}

    // Sets the offset such that Unix time = our clock + wall_offset.
    void set_wall(Duration wall_offset) { wall_offset_ = wall_offset; }

    // Returns the start of this node's next slot at the given awareness score. The node uses every
    // (score + 1)-th slot. At score 0 it also takes over the slots of the suspects ranked right
    // after it. Returns nullopt if no schedule is available, and the caller then probes in list
    // order.
    std::optional<TimePoint> next(TimePoint now, unsigned score);
    // Returns true if the set of suspects has changed since next() was called, which may change its
    // result.
    bool stale() const { return suspects_version_ != table_.suspects_version(); }
    // Consumes the slot last returned by next() and returns its target, or null if it has none.
    Member* target(TimePoint now, unsigned score);

private:
    struct Rank {
        std::uint64_t hash = 0;  // of the name
        Member* member = nullptr;
    };
    // `owner` is the distance in ranks from this node to the owner of the slot, or 0 for our own.
    struct Slot {
        std::uint64_t wall_time = 0;  // wall time
        std::size_t owner = 0;
    };

    bool rank();
    std::vector<Rank>::iterator find_rank(BytesView name);
    const Rank& after_us(std::size_t ranks) const;
    std::size_t suspects_after_us() const;
    std::optional<Slot> first_in(std::uint64_t round, std::uint64_t after,
                                 std::size_t owners) const;
    Member* overdue(std::uint32_t now, unsigned score);
    bool is_worth_probing(const Member& member) const;
    Member* scheduled() const;

    const Config& config_;
    const MemberTable& table_;
    std::optional<Duration> wall_offset_;
    Slot next_;
    std::uint64_t last_slot_ = 0;  // wall time of the last slot, or of the last restart

    std::vector<Rank> ranks_;             // the live members, sorted by hash and then by name
    std::size_t self_ = 0;                // this node's index in ranks_
    std::uint64_t ranked_version_ = 0;    // the table's live_version() for ranks_
    std::uint64_t suspects_version_ = 0;  // the table's value at the last next()
    std::uint32_t scanned_ = 0;     // time of overdue()'s last scan, in intervals of our clock
    std::uint32_t oldest_age_ = 0;  // the most intervals without a probe, as of that scan
};

}  // namespace muster::swim
