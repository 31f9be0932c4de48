#include "agent/core/election/ballot.h"

#include <algorithm>
#include <utility>

#include "agent/core/election/timing.h"
#include "swim/base/assert.h"

namespace muster::election {

namespace {

using std::chrono::milliseconds;

// Rounds up, so that a peer that waits this long does not wake too early.
std::uint32_t ceil_ms(Duration left) {
    const auto ms = std::chrono::ceil<milliseconds>(std::max(left, Duration::zero())).count();
    return static_cast<std::uint32_t>(std::min<milliseconds::rep>(ms, max_promise_ms));
}

}  // namespace

Key acknowledged_key(const HardState& state) {
    return state.lacks_annex() ? Key{} : state.key();
}

Ballot::Ballot(HardState initial, TimePoint start)
    : state(std::move(initial)),
      wait_until_(state.longest_promise_ms == 0 ? TimePoint::min()
                                                : start + milliseconds(state.longest_promise_ms)) {}

std::uint32_t Ballot::promise_left_ms(TimePoint now) const {
    const TimePoint end = std::max(promise_.until, wait_until_);
    return now >= end ? 0 : ceil_ms(end - now);
}

void Ballot::raise_term(Term term) {
    if (term > state.term) {
        state.term = term;
        state.voted_for = no_voter;
    }
}

PreVoteResponse Ballot::pre_vote(TimePoint now, const PreVote& request) const {
    PreVoteResponse response;
    response.asked = request.asked;
    response.promise_left_ms = promise_left_ms(now);
    response.granted = request.asked > state.term && request.key >= state.key() && is_free(now);
    if (state.key() > request.key)
        response.record = state.record;
    return response;
}

VoteResponse Ballot::vote(TimePoint now, VoterId from, Term term, const Vote& request) {
    VoteResponse response;
    response.asked = term;
    response.promise_left_ms = promise_left_ms(now);
    const bool is_transfer = request.transfer_of != 0 && request.transfer_of == promise_.term;
    if (is_transfer && startup_wait_over(now))
        end_promise(now, request.transfer_of);
    if (!is_free(now) || term < state.term)
        return response;
    raise_term(term);
    if (request.key < state.key()) {
        response.record = state.record;
        return response;
    }
    if (state.voted_for != no_voter && state.voted_for != from)
        return response;
    state.voted_for = from;
    response.granted = true;
    return response;
}

AppendResponse Ballot::append(TimePoint now, VoterId from, Term term, const Append& append) {
    AppendResponse response;
    response.seq = append.seq;
    response.ready = startup_wait_over(now);
    if (term >= state.term) {
        raise_term(term);
        state.longest_promise_ms = std::max(state.longest_promise_ms, append.promise_ms);
        const std::uint64_t last = promise_.term == term ? promise_.seq : 0;
        if (term > released_term_ && append.seq > last) {
            const TimePoint end = now + milliseconds(append.promise_ms);
            promise_ = {std::max(promise_.until, end), term, from, append.seq};
        }
        response.promised = term > released_term_ && append.seq >= last;
        if (append.record)
            adopt_record(*append.record);
    }
    response.key = acknowledged_key(state);
    return response;
}

void Ballot::release(TimePoint now, VoterId from, Term term) {
    if (term <= state.term && (promise_.term != term || promise_.leader == from))
        end_promise(now, term);
}

// Also prevents delayed Appends of that term from renewing the promise
// (docs/internals/election.md, F14).
void Ballot::end_promise(TimePoint now, Term term) {
    released_term_ = std::max(released_term_, term);
    if (promise_.term == term)
        promise_.until = std::min(promise_.until, now);
}

bool Ballot::adopt_record(const Record& record) {
    if (record.key <= state.key() || record.lacks_annex())
        return false;
    raise_term(record.key.term);
    state.record = record;
    return true;
}

bool Ballot::adopt_term(TimePoint now, Term term) {
    if (term <= state.term || !is_free(now))
        return false;
    raise_term(term);
    return true;
}

void Ballot::vote_for_self(Term term) {
    MUSTER_ASSERT(term > state.term);
    raise_term(term);
    state.voted_for = state.id;
}

void Ballot::promise_self(TimePoint until) {
    promise_ = {std::max(promise_.until, until), state.term, state.id};
}

void Ballot::check(TimePoint now) const {
    MUSTER_ASSERT(state.id != no_voter);
    MUSTER_ASSERT(!state.record || validate(*state.record).has_value());
    MUSTER_ASSERT(state.key().term <= state.term);
    MUSTER_ASSERT(promise_.term <= state.term && released_term_ <= state.term);
    // The wait after a restart outlasts every promise (rule 5).
    MUSTER_ASSERT(promise_.until <= now + milliseconds(state.longest_promise_ms));
}

}  // namespace muster::election
