// Tests the precedence rule for every pair of known state and update (docs/protocol/memberlist.md
// section 7.6).
#include "swim/precedence.h"

#include <catch2/catch.hpp>
#include <tuple>

using namespace muster::swim;

namespace {

constexpr std::uint32_t held_incarnation = 5;

}  // namespace

TEST_CASE("Precedence: updates about a peer follow the table of states and incarnations") {
    using enum Verdict;
    // Columns: known state, update, and the verdicts for a lower, equal and higher incarnation.
    const auto [state, claim, lower, equal, higher] =
        GENERATE(table<State, UpdateKind, Verdict, Verdict, Verdict>({
            {State::Alive, UpdateKind::Alive, Ignore, Ignore, Apply},
            {State::Alive, UpdateKind::Suspect, Ignore, Apply, Apply},
            {State::Alive, UpdateKind::Dead, Ignore, Apply, Apply},
            {State::Suspect, UpdateKind::Alive, Ignore, Ignore, Apply},
            {State::Suspect, UpdateKind::Suspect, Ignore, Confirm, Confirm},
            {State::Suspect, UpdateKind::Dead, Ignore, Apply, Apply},
            {State::Dead, UpdateKind::Alive, Ignore, Ignore, Apply},
            {State::Dead, UpdateKind::Suspect, Ignore, Ignore, Ignore},
            {State::Dead, UpdateKind::Dead, Ignore, Ignore, Ignore},
            {State::Left, UpdateKind::Alive, Ignore, Ignore, Apply},
            {State::Left, UpdateKind::Suspect, Ignore, Ignore, Ignore},
            {State::Left, UpdateKind::Dead, Ignore, Ignore, Ignore},
        }));
    const KnownState held{state, held_incarnation};
    CAPTURE(static_cast<int>(state), static_cast<int>(claim));
    CHECK(judge(held, claim, held_incarnation - 1) == lower);
    CHECK(judge(held, claim, held_incarnation) == equal);
    CHECK(judge(held, claim, held_incarnation + 1) == higher);
}

TEST_CASE("Precedence: a leave overrides a failure only with a higher incarnation") {
    using enum Verdict;
    const auto [state, equal, higher] = GENERATE(table<State, Verdict, Verdict>({
        {State::Alive, Apply, Apply},
        {State::Suspect, Apply, Apply},
        {State::Dead, Ignore, Apply},
        {State::Left, Ignore, Ignore},
    }));
    const KnownState held{state, held_incarnation};
    CAPTURE(static_cast<int>(state));
    CHECK(judge_leave(held, held_incarnation - 1) == Ignore);
    CHECK(judge_leave(held, held_incarnation) == equal);
    CHECK(judge_leave(held, held_incarnation + 1) == higher);
    CHECK(judge_leave(held, UINT32_MAX) == Ignore);
}

TEST_CASE("Precedence: an irrefutable update applies only to a member at that incarnation") {
    constexpr std::uint32_t highest = 0xFFFFFFFFU;
    const UpdateKind claim = GENERATE(UpdateKind::Suspect, UpdateKind::Dead);
    CHECK(judge({State::Alive, highest - 1}, claim, highest) == Verdict::Ignore);
    CHECK(judge({State::Alive, highest}, claim, highest) == Verdict::Apply);
    CHECK(judge({State::Alive, highest - 1}, UpdateKind::Alive, highest) == Verdict::Apply);
    CHECK(judge_about_self({State::Alive, 5}, claim, highest, false, false) == Verdict::Ignore);
    CHECK(judge_about_self({State::Alive, highest}, claim, highest, false, false) ==
          Verdict::Refute);
}

TEST_CASE("Precedence: an incorrect update about this node is refuted unless it is stale") {
    using enum Verdict;
    const auto [claim, same, equal, higher] = GENERATE(table<UpdateKind, bool, Verdict, Verdict>({
        {UpdateKind::Alive, true, Ignore, Refute},
        {UpdateKind::Alive, false, Refute, Refute},
        {UpdateKind::Suspect, false, Refute, Refute},
        {UpdateKind::Dead, false, Refute, Refute},
    }));
    const KnownState held{State::Alive, held_incarnation};
    CAPTURE(static_cast<int>(claim), same);
    CHECK(judge_about_self(held, claim, held_incarnation - 1, same, false) == Ignore);
    CHECK(judge_about_self(held, claim, held_incarnation, same, false) == equal);
    CHECK(judge_about_self(held, claim, held_incarnation + 1, same, false) == higher);
}

TEST_CASE("Precedence: a node that has left refutes nothing") {
    const UpdateKind claim = GENERATE(UpdateKind::Alive, UpdateKind::Suspect, UpdateKind::Dead);
    const KnownState held{State::Left, held_incarnation};
    CAPTURE(static_cast<int>(claim));
    CHECK(judge_about_self(held, claim, held_incarnation, false, true) == Verdict::Ignore);
    CHECK(judge_about_self(held, claim, held_incarnation + 1, false, true) == Verdict::Ignore);
}

TEST_CASE("Precedence: a leaving node accepts its own dead message") {
    const KnownState held{State::Alive, held_incarnation};
    CHECK(judge_about_self(held, UpdateKind::Dead, held_incarnation, false, true) ==
          Verdict::Apply);
}
