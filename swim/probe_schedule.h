// Probe slots: a schedule that all muster agents compute alike, from the members' names and the
// wall clock, by which each member is probed once per interval by one other, instead of a random
// number of times (docs/detection.md, "Probe slots").
//
// Nothing is agreed on: who sees other members or another time than the rest probes as if by
// chance, and is no worse for it. Pure; the wall's distance from our clock is handed in.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "swim/config.h"
#include "swim/member_table.h"

namespace muster::swim {

// How many ranks on is whom each of n members probes in a round: from 1 to n - 1, and in n - 1
// rounds from a multiple of it on each of them once.
//
//     m = n - 1, e = round div m, j = round mod m:   1 + (a j + b) mod m
//
// with a, coprime to m, and b drawn from XXH3-64(e, n). REQUIRES: n >= 2
std::size_t slot_distance(std::uint64_t round, std::size_t n);

class Slots {
public:
    Slots(const Config& config, const MemberTable& table) : config_(config), table_(table) {}

    // From now on wall time since 1970 = our clock's + ahead.
    void set_wall(Duration ahead) { ahead_ = ahead; }

    // When our next slot begins, at this awareness score: every (score + 1)-th is ours, and with a
    // score of 0 those of the suspects who follow us too. None, if there are no slots: then whom to
    // probe, and when, is left to chance.
    std::optional<TimePoint> next(TimePoint now, unsigned score);
    // Others are suspected than when next() answered: it may answer otherwise.
    bool stale() const { return unrest_ != table_.unrest(); }
    // Takes the slot that was answered last: whom to probe in it. Null if that is nobody any more.
    Member* target(TimePoint now, unsigned score);

private:
    struct Rank {
        std::uint64_t hash = 0;  // of the name
        Member* member = nullptr;
    };
    // Whose it is: ours, or that of so many ranks after us.
    struct Slot {
        std::uint64_t moment = 0;  // wall time
        std::size_t owner = 0;
    };

    bool rank();
    std::vector<Rank>::iterator place(BytesView name);
    const Rank& after_us(std::size_t ranks) const;
    std::size_t suspects_after_us() const;
    std::optional<Slot> first_in(std::uint64_t round, std::uint64_t after,
                                 std::size_t owners) const;
    Member* overdue(std::uint32_t now, unsigned score);
    bool is_worth_asking(const Member& member) const;
    Member* scheduled() const;

    const Config& config_;
    const MemberTable& table_;
    std::optional<Duration> ahead_;
    Slot next_;
    std::uint64_t taken_ = 0;  // the last slot's moment, or when we began anew

    std::vector<Rank> ranks_;    // all who are live, by hash, then by name
    std::size_t self_ = 0;       // our place there
    std::uint64_t ranked_ = 0;   // the table's turnover then
    std::uint64_t unrest_ = 0;   // the table's, when next() answered
    std::uint32_t scanned_ = 0;  // when all were looked at last, in intervals of our clock
    std::uint32_t longest_ = 0;  // how long the longest had not been probed then
};

}  // namespace muster::swim
