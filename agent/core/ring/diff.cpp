#include "agent/core/ring/diff.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "swim/base/assert.h"

namespace muster::ring {
namespace {

__extension__ using Wide = unsigned __int128;

constexpr std::uint32_t removed_rank = no_rank - 1;  // the member is not in the new ring

std::uint64_t product(std::uint64_t share, std::uint64_t other) {
    return static_cast<std::uint64_t>(Wide{share} * other / circle_size);
}

// Maps each rank in `before` to the same member's rank in `after`, or to removed_rank.
std::vector<std::uint32_t> ranks_after(const MemberSet& before, const MemberSet& after) {
    std::vector<std::uint32_t> ranks;
    ranks.reserve(before.members().size());
    const std::vector<Member>& new_members = after.members();
    std::uint32_t rank = 0;
    for (const Member& member : before.members()) {
        while (rank < new_members.size() && new_members[rank].name < member.name)
            ++rank;
        ranks.push_back(rank < new_members.size() && new_members[rank].name == member.name
                            ? rank
                            : removed_rank);
    }
    return ranks;
}

// Sums up moves. The same (from, to) pair may be added many times.
class MoveAccumulator {
public:
    // With a limit of 0, only the total is kept.
    explicit MoveAccumulator(std::size_t move_limit) : move_limit_(move_limit) {
        result_.listed = move_limit > 0;
    }

    bool listed() const { return result_.listed; }

    void add(std::uint32_t from, std::uint32_t to, std::uint64_t share) {
        result_.moved += share;
        if (result_.listed) {
            result_.moves.push_back({from, to, share});
            if (result_.moves.size() / 2 >= move_limit_)
                merge_duplicates();
        }
    }

    Difference finish() && {
        merge_duplicates();
        std::ranges::sort(result_.moves, [](const Move& a, const Move& b) {
            return std::tie(b.share, a.from, a.to) < std::tie(a.share, b.from, b.to);
        });
        return std::move(result_);
    }

private:
    void merge_duplicates() {
        std::vector<Move>& moves = result_.moves;
        std::ranges::sort(moves, [](const Move& a, const Move& b) {
            return std::tie(a.from, a.to) < std::tie(b.from, b.to);
        });
        std::size_t kept = 0;
        for (const Move& move : moves)
            if (kept > 0 && moves[kept - 1].from == move.from && moves[kept - 1].to == move.to)
                moves[kept - 1].share += move.share;
            else
                moves[kept++] = move;
        moves.resize(kept);
        if (kept > move_limit_) {
            moves = {};
            result_.listed = false;
        }
    }

    std::size_t move_limit_;
    Difference result_;
};

// A cursor into one of the two point lists that are traversed together.
class PointCursor {
public:
    // REQUIRES: points.size() > 0
    explicit PointCursor(const Points& points) : points_(&points) {}

    std::uint64_t position() const { return at_end() ? circle_size : points_->position(next_); }
    std::uint32_t owner() const { return points_->rank(at_end() ? 0 : next_); }
    // Skips all points at `position`. Only the first of them owns any keys.
    void advance_past(std::uint64_t position) {
        while (!at_end() && points_->position(next_) == position)
            ++next_;
    }

private:
    bool at_end() const { return next_ == points_->size(); }

    const Points* points_;
    std::size_t next_ = 0;
};

Difference compare_vnodes(const Ring& before, const Ring& after, std::size_t move_limit) {
    const std::vector<std::uint32_t> new_ranks = ranks_after(before.set(), after.set());
    MoveAccumulator accumulator(move_limit);
    PointCursor old_cursor(before.points());
    PointCursor new_cursor(after.points());
    std::uint64_t next = 0;  // the first position not yet accounted for
    while (next < circle_size) {
        const std::uint64_t end =
            std::min({old_cursor.position(), new_cursor.position(), circle_size - 1});
        if (new_ranks[old_cursor.owner()] != new_cursor.owner())
            accumulator.add(old_cursor.owner(), new_cursor.owner(), end + 1 - next);
        old_cursor.advance_past(end);
        new_cursor.advance_past(end);
        next = end + 1;
    }
    return std::move(accumulator).finish();
}

// One member's weight, which is its number of rendezvous tickets, in the old and the new ring.
struct Tickets {
    std::uint32_t from = no_rank, to = no_rank;  // its old and new rank
    std::uint64_t before = 0, after = 0;

    std::uint64_t lost() const { return before > after ? before - after : 0; }
    std::uint64_t won() const { return after > before ? after - before : 0; }
};

std::vector<Tickets> tickets_of(const Ring& before, const Ring& after) {
    std::vector<Tickets> all(after.set().members().size());
    for (std::uint32_t rank = 0; rank < all.size(); ++rank) {
        all[rank].to = rank;
        all[rank].after = after.set().members()[rank].weight;
    }
    std::uint32_t rank = 0;
    for (const std::uint32_t new_rank : ranks_after(before.set(), after.set())) {
        if (new_rank == removed_rank)
            all.emplace_back();
        Tickets& tickets = new_rank == removed_rank ? all.back() : all[new_rank];
        tickets.from = rank;
        tickets.before = before.set().members()[rank].weight;
        ++rank;
    }
    return all;
}

struct Totals {
    std::uint64_t before = 0, after = 0, either = 0;
};

// Returns the expected share that moves from one member to another.
//
// Every ticket of either ring is equally likely to be a key's highest. If the highest ticket was
// removed, the key moves to the highest ticket of the new ring. If it was added, the key comes from
// the highest ticket of the old ring:
//
//     lost(from) * after(to) / (either * after) + before(from) * won(to) / (either * before)
std::uint64_t expected_move(const Tickets& from, const Tickets& to, const Totals& totals) {
    return circle_size * from.lost() * to.after / (totals.either * totals.after) +
           circle_size * from.before * to.won() / (totals.either * totals.before);
}

// Returns the sum of expected_move() over all pairs of distinct members.
std::uint64_t expected_moved(const std::vector<Tickets>& all, const Totals& totals) {
    Wide to_those_after = 0;
    Wide from_those_before = 0;
    for (const Tickets& tickets : all) {
        to_those_after += Wide{tickets.lost()} * (totals.after - tickets.after);
        from_those_before += Wide{tickets.won()} * (totals.before - tickets.before);
    }
    return static_cast<std::uint64_t>(circle_size * to_those_after / totals.after / totals.either +
                                      circle_size * from_those_before / totals.before /
                                          totals.either);
}

Difference compare_rendezvous(const Ring& before, const Ring& after, std::size_t move_limit) {
    const std::vector<Tickets> all = tickets_of(before, after);
    Totals totals{before.set().total_weight(), after.set().total_weight(), 0};
    std::size_t losers = 0;
    std::vector<const Tickets*> all_tickets;
    std::vector<const Tickets*> winners;
    for (const Tickets& tickets : all) {
        totals.either += std::max(tickets.before, tickets.after);
        losers += tickets.lost() > 0 ? 1U : 0U;
        all_tickets.push_back(&tickets);
        if (tickets.won() > 0)
            winners.push_back(&tickets);
    }
    MUSTER_ASSERT(totals.before > 0 && totals.after > 0 && totals.either > 0);
    // An upper bound, because some pairs are counted twice.
    const std::size_t pairs = (losers + winners.size()) * all.size();
    MoveAccumulator accumulator(pairs / 2 <= move_limit ? move_limit : 0);
    for (std::size_t i = 0; i < all.size() && accumulator.listed(); ++i) {
        for (const Tickets* to : all[i].lost() > 0 ? all_tickets : winners) {
            const std::uint64_t share = to == &all[i] ? 0 : expected_move(all[i], *to, totals);
            if (share > 0)
                accumulator.add(all[i].from, to->to, share);
        }
    }
    Difference result = std::move(accumulator).finish();
    result.moved = expected_moved(all, totals);
    return result;
}

// Compares rings with different algorithms. A key's old and new owners are then independent.
Difference compare_mixed(const Ring& before, const Ring& after, std::size_t move_limit) {
    std::vector<std::uint64_t> old_shares = before.shares();
    std::vector<std::uint64_t> new_shares = after.shares();
    const std::vector<std::uint32_t> new_ranks = ranks_after(before.set(), after.set());
    MoveAccumulator accumulator(old_shares.size() * new_shares.size() <= move_limit ? move_limit
                                                                                    : 0);
    std::uint64_t stay = 0;
    for (std::uint32_t from = 0; from < old_shares.size(); ++from) {
        if (new_ranks[from] != removed_rank)
            stay += product(old_shares[from], new_shares[new_ranks[from]]);
        for (std::uint32_t to = 0; to < new_shares.size() && accumulator.listed(); ++to) {
            const std::uint64_t share = product(old_shares[from], new_shares[to]);
            if (new_ranks[from] != to && share > 0)
                accumulator.add(from, to, share);
        }
    }
    Difference result = std::move(accumulator).finish();
    result.moved = circle_size - stay;
    return result;
}

// Compares an empty ring with a non-empty one. Every key moves from or to no_rank.
Difference compare_with_empty(const Ring& before, const Ring& after, std::size_t move_limit) {
    const bool was_empty = before.set().total_weight() == 0;
    const std::vector<std::uint64_t> shares = (was_empty ? after : before).shares();
    MoveAccumulator accumulator(move_limit);
    for (std::uint32_t rank = 0; rank < shares.size(); ++rank)
        if (shares[rank] > 0)
            accumulator.add(was_empty ? no_rank : rank, was_empty ? rank : no_rank, shares[rank]);
    Difference result = std::move(accumulator).finish();
    result.moved = circle_size;
    return result;
}

Difference compare(const Ring& before, const Ring& after, std::size_t move_limit) {
    const bool was_empty = before.set().total_weight() == 0;
    const bool is_empty = after.set().total_weight() == 0;
    const bool had_points = before.points().size() > 0;
    const bool has_points = after.points().size() > 0;
    Difference result;
    if (was_empty && is_empty)
        return result;
    if (was_empty || is_empty) {
        result = compare_with_empty(before, after, move_limit);
        result.exact = had_points || has_points;
    } else if (had_points && has_points) {
        result = compare_vnodes(before, after, move_limit);
    } else {
        result = had_points == has_points ? compare_rendezvous(before, after, move_limit)
                                          : compare_mixed(before, after, move_limit);
        result.exact = false;
    }
    return result;
}

}  // namespace

Difference difference(const Ring& before, const Ring& after, std::size_t move_limit) {
    return compare(before, after, move_limit);
}

std::uint64_t moved_share(const Ring& before, const Ring& after) {
    return compare(before, after, /*move_limit=*/0).moved;
}

}  // namespace muster::ring
