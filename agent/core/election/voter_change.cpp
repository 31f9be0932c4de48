#include "agent/core/election/voter_change.h"

#include <algorithm>
#include <utility>

namespace muster::election {

namespace {

using std::chrono::milliseconds;

constexpr Duration min_steady_time = std::chrono::seconds(30);
constexpr Duration min_unused_time = std::chrono::seconds(2);

std::vector<Voter> ready_spares(TimePoint now, const LeaderContext& context) {
    std::vector<Voter> candidates;
    for (const Voter& spare : spares(context))
        if (is_ready_spare(now, context, spare, /*settled=*/true))
            candidates.push_back(spare);
    return candidates;
}

BytesView zone_of(const LeaderContext& context, BytesView name) {
    const MemberHint* hint = context.hints.find(name);
    return hint == nullptr ? BytesView{} : BytesView(hint->zone);
}

// Returns false for a witness, and for a drained voter, which would resign again at once.
bool may_lead(const LeaderContext& context, const Voter& voter) {
    const MemberHint* hint = context.hints.find(voter.name);
    return voter.priority > 0 && (hint == nullptr || !hint->drained);
}

bool has_record(const LeaderContext& context, VoterId id) {
    const LeaderLease::Peer* peer = context.lease.peer(id);
    return id == context.self || (peer != nullptr && peer->key == context.record.key);
}

std::optional<VoterId> find_successor(TimePoint now, const LeaderContext& context,
                                      bool (*qualifies)(const LeaderLease::Peer&)) {
    const Duration window = milliseconds(context.record.counted_lease_ms()) / 2;
    const auto rank = [&context](const Voter& voter) {
        return std::pair(voter.priority, has_record(context, voter.id));
    };
    const Voter* best = nullptr;
    for (const Voter& voter : context.record.voters) {
        const LeaderLease::Peer* peer = context.lease.peer(voter.id);
        const bool suitable = voter.id != context.self && peer != nullptr && peer->ready &&
                              !peer->departing && qualifies(*peer) && may_lead(context, voter) &&
                              context.lease.responded_within(voter.id, now, window);
        if (suitable && (best == nullptr || rank(voter) > rank(*best)))
            best = &voter;
    }
    return best == nullptr ? std::nullopt : std::optional(best->id);
}

// Returns a ready spare, preferably from a zone that has no other voter.
std::optional<Voter> pick_spare(TimePoint now, const LeaderContext& context, VoterId leaving) {
    const std::vector<Voter> candidates = ready_spares(now, context);
    const auto fresh = std::ranges::find_if(candidates, [&](const Voter& spare) {
        return std::ranges::none_of(context.record.voters, [&](const Voter& voter) {
            return voter.id != leaving &&
                   zone_of(context, voter.name) == zone_of(context, spare.name);
        });
    });
    if (fresh != candidates.end())
        return *fresh;
    return candidates.empty() ? std::nullopt : std::optional(candidates.front());
}

// Replaces a voter whose name has reappeared with a new id, because it lost its data directory.
std::optional<Change> swap_wiped(TimePoint now, const LeaderContext& context) {
    for (const Voter& spare : spares(context)) {
        const Voter* former = context.record.voter_named(spare.name);
        if (former != nullptr && former->id != context.self &&
            is_ready_spare(now, context, spare, /*settled=*/false)) {
            return Change{spare, former->id};
        }
    }
    return std::nullopt;
}

std::optional<Change> swap_departing(TimePoint now, const LeaderContext& context) {
    for (const Voter& voter : context.record.voters) {
        const LeaderLease::Peer* peer = context.lease.peer(voter.id);
        if (peer != nullptr && peer->departing) {
            if (const auto spare = pick_spare(now, context, voter.id))
                return Change{spare, voter.id};
        }
    }
    return std::nullopt;
}

bool is_silent(TimePoint now, const LeaderContext& context, const Voter& voter) {
    const LeaderLease::Peer* peer = context.lease.peer(voter.id);
    const TimePoint responded_at =
        std::max(context.lease.began(), peer == nullptr ? TimePoint::min() : peer->responded_at);
    const MemberHint* hint = context.hints.find(voter.name);
    if (hint != nullptr && hint->alive)
        return false;
    const Duration promise = milliseconds(context.record.requested_promise_ms());
    if (hint != nullptr && hint->forced_out && now - responded_at >= promise)
        return true;
    return context.config.replace_after && now - responded_at >= *context.config.replace_after;
}

std::optional<Change> swap_silent(TimePoint now, const LeaderContext& context) {
    for (const Voter& voter : context.record.voters) {
        if (voter.id != context.self && is_silent(now, context, voter)) {
            if (const auto spare = pick_spare(now, context, voter.id))
                return Change{spare, voter.id};
        }
    }
    return std::nullopt;
}

// Adds a spare if there are fewer voters than the target. An even set tolerates no more failures
// than the odd set below it. An odd set therefore grows only if the target is even, or if a second
// spare is ready to follow.
std::optional<Change> add_missing(TimePoint now, const LeaderContext& context) {
    const Record& record = context.record;
    if (record.voters.size() >= record.target)
        return std::nullopt;
    const std::vector<Voter> candidates = ready_spares(now, context);
    const bool to_even = record.voters.size() % 2 == 1;
    const std::size_t needed = to_even && record.target % 2 == 1 ? 2 : 1;
    return candidates.size() < needed ? std::nullopt : std::optional(Change{candidates.front()});
}

std::optional<Change> follow_priorities(TimePoint /*now*/, const LeaderContext& context) {
    Change change;
    for (const Voter& voter : context.record.voters) {
        const MemberHint* hint = context.hints.find(voter.name);
        if (hint != nullptr && hint->alive && hint->tag.candidate && hint->tag.id == voter.id &&
            hint->tag.priority != voter.priority) {
            change.priorities.push_back({voter.name, voter.id, hint->tag.priority});
        }
    }
    return change.priorities.empty() ? std::nullopt : std::optional(change);
}

}  // namespace

Record with_change(const Record& record, const Change& change, Term term) {
    Record next = record;
    next.key = {term, record.key.index + 1};
    if (const Voter* leaving = record.voter(change.remove)) {
        next.removed = *leaving;
        std::erase_if(next.voters, [&](const Voter& each) { return each.id == change.remove; });
    }
    if (change.add) {
        next.added = change.add;
        next.voters.push_back(*change.add);
    }
    if (change.lease_ms != 0 && change.lease_ms != record.lease_ms) {
        next.lease_before = record.lease_ms;
        next.lease_ms = change.lease_ms;
    }
    if (change.target != 0)
        next.target = change.target;
    for (const Voter& preferred : change.priorities)
        for (Voter& voter : next.voters)
            voter.priority = voter.id == preferred.id ? preferred.priority : voter.priority;
    return next;
}

Record with_change_completed(const Record& record) {
    Record next = record;
    ++next.key.index;
    next.added.reset();
    next.removed.reset();
    next.lease_before = 0;
    return next;
}

Result<void> validate_change(const Record& record, const Change& change, VoterId self) {
    if (change.remove != no_voter && record.voter(change.remove) == nullptr)
        return Error{"the member is not a voter"};
    if (change.remove == self)
        return Error{"cannot remove the leader: transfer leadership first"};
    const Record next = with_change(record, change, record.key.term);
    if (Result<void> valid = validate(next); !valid)
        return valid;
    if (!fits(next))
        return Error{"the election record would be too large: use shorter names or fewer voters"};
    return {};
}

bool safe_to_begin(TimePoint now, const LeaderContext& context, const Change& change) {
    const Record& record = context.record;
    if (record.in_flight() || !context.lease.acquired || context.lease.committed != record.key)
        return false;
    const Duration lease = milliseconds(record.counted_lease_ms());
    if (change.add && !context.lease.responded_within(change.add->id, now, lease / 4))
        return false;
    // A response alone does not show that the new voter can store a record.
    if (change.add && context.lease.peer(change.add->id)->key.term != record.key.term)
        return false;
    if (change.add && record.annex && !context.lease.peer(change.add->id)->supports_annex)
        return false;
    const Record next = with_change(record, change, record.key.term);
    // A voter whose write hangs still promises, but could not commit the change.
    const auto is_current = [&context](VoterId id) { return has_record(context, id); };
    if (!majority(next, is_current))
        return false;
    // A longer lease is the remedy for a leader that never has half of it left.
    if (!change.add && change.remove == no_voter && change.lease_ms >= record.lease_ms)
        return true;
    const Duration next_lease = milliseconds(next.counted_lease_ms());
    return context.lease.lease_end(record, context.self) >= now + lease / 2 &&
           context.lease.lease_end(next, context.self) >= now + next_lease / 2;
}

std::vector<Voter> spares(const LeaderContext& context) {
    std::vector<Voter> candidates;
    for (const auto& [name, hint] : context.hints.members()) {
        const CandidateTag& tag = hint.tag;
        const bool ours = tag.cluster == no_cluster || tag.cluster == context.record.cluster;
        if (tag.candidate && ours && hint.alive && !hint.leaving &&
            !context.record.in_electorate(tag.id) && candidates.size() < 2 * max_voters) {
            candidates.push_back({name, tag.id, tag.priority});
        }
    }
    return candidates;
}

bool is_ready_spare(TimePoint now, const LeaderContext& context, const Voter& spare, bool settled) {
    const LeaderLease::Peer* peer = context.lease.peer(spare.id);
    if (peer == nullptr || !peer->ready || peer->departing || peer->key != context.record.key ||
        peer->steady_since == never) {
        return false;
    }
    const bool named_already = context.record.voter_named(spare.name) != nullptr;
    return !settled || (!named_already && now - peer->steady_since >= context.config.settle);
}

std::optional<VoterId> preferred_successor(TimePoint now, const LeaderContext& context,
                                           bool wanted_here, Duration unused_for, bool yielding) {
    const auto may_take_over = [&](const Voter& voter, const LeaderLease::Peer& peer) {
        return may_lead(context, voter) && !(yielding && peer.held_off);
    };
    const Voter* self = context.record.voter(context.self);
    VoterId best = no_voter;
    std::uint8_t priority = self == nullptr ? 0 : self->priority;
    for (const Voter& voter : context.record.voters) {
        const LeaderLease::Peer* peer = context.lease.peer(voter.id);
        const bool steady = peer != nullptr && peer->ready && !peer->departing &&
                            peer->steady_since != never &&
                            now - peer->steady_since >= min_steady_time;
        // A voter behind a slow link could not keep the lease.
        const bool is_near = steady && 2 * peer->round_trip < milliseconds(context.record.lease_ms);
        if (is_near && voter.priority > priority && may_take_over(voter, *peer)) {
            best = voter.id;
            priority = voter.priority;
        }
    }
    if (best == no_voter && !wanted_here && unused_for >= min_unused_time) {
        for (const Voter& voter : context.record.voters) {
            const LeaderLease::Peer* peer = context.lease.peer(voter.id);
            if (peer != nullptr && peer->wants && peer->ready && may_take_over(voter, *peer))
                best = voter.id;
        }
    }
    return best == no_voter ? std::nullopt : std::optional(best);
}

std::optional<VoterId> best_successor(TimePoint now, const LeaderContext& context) {
    return find_successor(now, context, [](const LeaderLease::Peer&) { return true; });
}

std::optional<VoterId> successor_after_command(TimePoint now, const LeaderContext& context) {
    const auto waits = [](const LeaderLease::Peer& peer) { return !peer.held_off && peer.wants; };
    const auto is_free = [](const LeaderLease::Peer& peer) { return !peer.held_off; };
    const std::optional<VoterId> waiting = find_successor(now, context, waits);
    return waiting ? waiting : find_successor(now, context, is_free);
}

std::optional<Change> automatic_change(TimePoint now, const LeaderContext& context) {
    for (const auto rule :
         {swap_wiped, swap_departing, swap_silent, add_missing, follow_priorities}) {
        if (auto change = rule(now, context))
            return change;
    }
    return std::nullopt;
}

}  // namespace muster::election
