#include "agent/features/history/marks.h"

#include <catch2/catch.hpp>
#include <string>

namespace muster::history {
namespace {

// Each of `events` is a name of one letter, followed by + for a join, - for a failure or ? for a
// suspicion. Returns a character for each: L if the majority is lost, and B if it is back.
std::string majority_marks(std::size_t live, const std::vector<std::string>& events) {
    std::vector<Change> changes;
    for (const std::string& event : events) {
        Change& change = changes.emplace_back();
        change.subject = event.substr(0, 1);
        change.from = event[1] == '+' ? MemberState::Failed : MemberState::Alive;
        change.to = event[1] == '+'   ? MemberState::Alive
                    : event[1] == '-' ? MemberState::Failed
                                      : MemberState::Suspect;
    }
    mark_voter_majority({"a", "b", "c"}, live, changes);
    std::string marks;
    for (const Change& change : changes) {
        const std::optional<bool> has_majority = voter_majority_in(change.number);
        marks += !has_majority.has_value() ? '.' : *has_majority ? 'B' : 'L';
    }
    return marks;
}

TEST_CASE("mark_voter_majority: only the change that crosses the majority is marked") {
    CHECK(majority_marks(0, {"a-", "b-", "c-"}) == ".L.");
    CHECK(majority_marks(3, {"a+", "b+", "c+"}) == ".B.");
    CHECK(majority_marks(1, {"b-", "x-", "c?"}) == "L..");
    CHECK(majority_marks(2, {"a-"}) == ".");
    CHECK(majority_marks(2, {"b-", "a+"}) == "LB");
}

}  // namespace
}  // namespace muster::history
