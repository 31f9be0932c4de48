#include "agent/election/campaign.h"

#include <algorithm>
#include <utility>

namespace muster::election {

namespace {

// With a spread of zero, a candidate would retry without a pause.
constexpr Duration min_spread = std::chrono::milliseconds(1);
constexpr unsigned failures_per_doubling = 4;
constexpr unsigned max_spread_doublings = 3;  // 2^3 = 8
constexpr unsigned spreads_if_drained = 4;

bool contains_id(const std::vector<VoterId>& ids, VoterId id) {
    return std::find(ids.begin(), ids.end(), id) != ids.end();
}

// Returns this node's entry in the record, or null if it is not a voter or is prepared.
const Voter* own_entry(const HardState& state) {
    return state.record && !state.prepared ? state.record->voter(state.id) : nullptr;
}

}  // namespace

bool Campaign::eligible(const HardState& state) {
    const Voter* self = own_entry(state);
    return self != nullptr && self->priority > 0;
}

void Campaign::digest(const Ballot& ballot, Digest& digest) const {
    digest.add(static_cast<std::uint64_t>(phase_));
    digest.add_deadline(due(ballot));
    digest.add(transfer_of_);
    digest.add(failures_);
    for (const auto* ids : {&granted_, &responded_}) {
        digest.add(ids->size());
        for (const VoterId id : *ids)
            digest.add(id);
    }
}

Duration Campaign::current_spread() const {
    return std::max(spread_, min_spread) *
           (1U << std::min(failures_ / failures_per_doubling, max_spread_doublings));
}

TimePoint Campaign::due(const Ballot& ballot) const {
    if (phase_ == Phase::StoringVote || own_entry(ballot.state) == nullptr)
        return never;
    const TimePoint free_at =
        std::max({ballot.promise().until, ballot.wait_until(), hold_off_, since_});
    const unsigned extra_spreads =
        (others_preferred_ ? 1 : 0) + (drained_ ? spreads_if_drained : 0);
    return std::max(free_at + jitter_ + extra_spreads * spread_, retry_);
}

void Campaign::begin(TimePoint now, const HardState& state, Random& random) {
    if (phase_ != Phase::Waiting)
        ++failures_;
    phase_ = Phase::PreVoting;
    transfer_of_ = 0;
    granted_ = {state.id};
    responded_before_ = std::exchange(responded_, {state.id});
    jitter_ = random.below(current_spread());
    retry_ = now + current_spread() + jitter_;
}

void Campaign::begin_transfer(TimePoint now, Term transfer_of, Random& random) {
    phase_ = Phase::StoringVote;
    transfer_of_ = transfer_of;
    jitter_ = random.below(current_spread());
    retry_ = now + current_spread() + jitter_;
}

void Campaign::on_own_vote_stored(VoterId self) {
    phase_ = Phase::Voting;
    granted_ = {self};
    responded_before_ = std::exchange(responded_, {self});
}

bool Campaign::count(VoterId from, bool granted, const Record& record) {
    if (!contains_id(responded_, from))
        responded_.push_back(from);
    if (granted && !contains_id(granted_, from))
        granted_.push_back(from);
    return majority(record, [this](VoterId id) { return contains_id(granted_, id); });
}

bool Campaign::reached(VoterId id) const {
    return contains_id(responded_, id) || contains_id(responded_before_, id);
}

bool Campaign::majority_responded(const Record& record) const {
    return majority(record, [this](VoterId id) { return contains_id(responded_, id); });
}

void Campaign::reset_election_timer(TimePoint now, bool long_wait, Random& random) {
    phase_ = Phase::Waiting;
    transfer_of_ = 0;
    granted_.clear();
    responded_.clear();
    responded_before_.clear();
    if (!long_wait)
        failures_ = 0;
    since_ = now;
    jitter_ = random.below(spread_);
    retry_ = long_wait ? now + std::max(spread_, min_spread) + jitter_ : TimePoint::min();
}

}  // namespace muster::election
