#include "agent/core/election/campaign.h"

#include <algorithm>
#include <utility>

namespace muster::election {

namespace {

// With a spread of zero, a candidate would retry without a pause.
constexpr Duration min_spread = std::chrono::milliseconds(1);
constexpr unsigned failures_per_doubling = 4;
constexpr unsigned max_spread_doublings = 3;  // 2^3 = 8
constexpr unsigned spreads_if_yielding = 2;
constexpr unsigned spreads_if_drained = 4;
// One write that hung says little about the next, and must not delay another election for long.
constexpr Duration max_expected_write = std::chrono::seconds(2);

void add_id(std::vector<VoterId>& ids, VoterId id) {
    if (!std::ranges::contains(ids, id))
        ids.push_back(id);
}

bool tally(std::vector<VoterId>& ids, VoterId from, bool granted, const Record& record) {
    if (granted)
        add_id(ids, from);
    return majority(record, [&ids](VoterId id) { return std::ranges::contains(ids, id); });
}

// Returns this node's entry in the record, or null if it is not a voter or is prepared.
const Voter* own_entry(const HardState& state) {
    return state.record && !state.prepared ? state.record->voter(state.id) : nullptr;
}

}  // namespace

bool Campaign::eligible(const HardState& state) {
    const Voter* self = own_entry(state);
    return self != nullptr && self->priority > 0 && !state.lacks_annex();
}

void Campaign::digest(const Ballot& ballot, Digest& digest) const {
    digest.add(static_cast<std::uint64_t>(phase_));
    digest.add_deadline(due(ballot));
    digest.add_deadline(yields_until_);
    digest.add_deadline(voter_free_at_);
    digest.add(transfer_of_);
    digest.add(failures_);
    for (const auto* ids : {&granted_, &votes_, &responded_}) {
        digest.add(ids->size());
        for (const VoterId id : *ids)
            digest.add(id);
    }
}

Duration Campaign::current_spread() const {
    return std::max(spread_, min_spread) *
           (1U << std::min(failures_ / failures_per_doubling, max_spread_doublings));
}

Duration Campaign::priority_delay(const Record& record, const Voter& self) const {
    Duration sum{};
    for (const Voter& voter : record.voters)
        if (voter.priority > self.priority)
            sum += 2 * spread_;
        else if (voter.priority == self.priority)
            sum += jitter_;
    return sum / static_cast<Duration::rep>(record.voters.size());
}

TimePoint Campaign::due(const Ballot& ballot) const {
    const Voter* self = own_entry(ballot.state);
    if (phase_ == Phase::StoringVote || self == nullptr)
        return never;
    const Record& record = *ballot.state.record;
    const TimePoint free_at =
        std::max({ballot.promise().until, ballot.wait_until(), hold_off_, since_});
    const unsigned extra_spreads =
        (is_yielding(free_at) ? spreads_if_yielding : 0) + (drained_ ? spreads_if_drained : 0);
    const Duration delay = priority_delay(record, *self) + extra_spreads * spread_;
    // An attempt that ends before a majority has responded would count as a lost quorum.
    const bool was_early = voter_free_at_ != never && majority_responded(record);
    return std::max(free_at + delay, was_early ? std::min(retry_, voter_free_at_ + delay) : retry_);
}

void Campaign::begin(TimePoint now, const HardState& state, Random& random) {
    if (phase_ != Phase::Waiting)
        ++failures_;
    phase_ = Phase::PreVoting;
    transfer_of_ = 0;
    voter_free_at_ = never;
    granted_ = {state.id};
    responded_before_ = std::exchange(responded_, {state.id});
    jitter_ = random.below(current_spread());
    retry_ = now + current_spread() + jitter_ + 2 * round_trip_;
}

void Campaign::begin_transfer(TimePoint now, Term transfer_of, Random& random) {
    begin_vote();
    transfer_of_ = transfer_of;
    yields_until_ = TimePoint::min();
    jitter_ = random.below(current_spread());
    retry_ = now + current_spread() + jitter_ + 2 * round_trip_;
}

void Campaign::on_rival(TimePoint now, const HardState& state, VoterId rival) {
    const Voter* self = own_entry(state);
    if (phase_ != Phase::PreVoting || self == nullptr || rival_term_ > state.term)
        return;
    const Voter* other = state.record->voter(rival);
    if (other != nullptr &&
        std::pair(other->priority, rival) > std::pair(self->priority, self->id)) {
        rival_term_ = state.term + 1;
        rival_due_ = now + 2 * round_trip_;
    }
}

void Campaign::on_own_vote_stored(VoterId self) {
    phase_ = Phase::Voting;
    votes_ = {self};
    responded_before_ = std::exchange(responded_, {self});
}

bool Campaign::count(VoterId from, bool granted, const Record& record) {
    add_id(responded_, from);
    return tally(granted_, from, granted, record);
}

bool Campaign::count_vote(VoterId from, bool granted, const Record& record) {
    add_id(responded_, from);
    return tally(votes_, from, granted, record);
}

bool Campaign::reached(VoterId id) const {
    return std::ranges::contains(responded_, id) || std::ranges::contains(responded_before_, id);
}

bool Campaign::majority_responded(const Record& record) const {
    return majority(record, [this](VoterId id) { return std::ranges::contains(responded_, id); });
}

// The other voters' writes are expected to take as long.
void Campaign::allow_for_write(Duration took) {
    if (retry_ != TimePoint::min())
        retry_ += took + std::min(took, max_expected_write);
}

void Campaign::reset_election_timer(TimePoint now, bool long_wait, Random& random) {
    phase_ = Phase::Waiting;
    transfer_of_ = 0;
    voter_free_at_ = never;
    granted_.clear();
    votes_.clear();
    responded_.clear();
    responded_before_.clear();
    if (!long_wait)
        failures_ = 0;
    since_ = now;
    jitter_ = random.below(spread_);
    retry_ =
        long_wait ? now + std::max(spread_, min_spread) + jitter_ + round_trip_ : TimePoint::min();
}

}  // namespace muster::election
