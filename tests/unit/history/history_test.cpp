#include <catch2/catch.hpp>

#include "agent/features/history/member_snapshot.h"
#include "agent/features/history/retention.h"

namespace muster::history {

TEST_CASE("MemberSnapshot: survives a round trip, and invalid bytes are rejected") {
    MemberSnapshot view;
    view["n1"] = {
        MemberState::Suspect, *Endpoint::parse("10.0.0.1:7946", 0), "tags", {1, 5, 2, 2, 5, 5}, 4,
        1700000000000000000};
    view[Bytes("\xff\0", 2)] = {MemberState::Failed, *Endpoint::parse("[::1]:1", 0), "", {}, 0, 0};
    const Bytes bytes = encode_snapshot(view);
    CHECK(decode_snapshot(bytes) == view);
    CHECK_FALSE(decode_snapshot(bytes + "x"));
    for (std::size_t size = 0; size < bytes.size(); ++size)
        CHECK_FALSE(decode_snapshot(BytesView(bytes).substr(0, size)));
    CHECK(decode_names(encode_names({"a", "", "b"})) == std::vector<Bytes>{"a", "", "b"});
}

TEST_CASE("MemberSnapshot: a diff has the changes from one snapshot to the other") {
    MemberSnapshot before;
    before["gone"].state = MemberState::Failed;
    before["stays"].tags = "a";
    before["dies"] = {};
    MemberSnapshot current = before;
    current.erase("gone");
    current["stays"].tags = "b";
    current["dies"].state = MemberState::Failed;
    current["new"].state = MemberState::Alive;
    MemberSnapshot replayed = before;
    std::vector<Kind> kinds;
    for (const Change& change : diff(before, current, cause_resync)) {
        kinds.push_back(change.kind);
        CHECK(change.cause == cause_resync);
        apply(change, replayed);
    }
    CHECK(kinds ==
          std::vector{Kind::MemberReap, Kind::MemberFailed, Kind::MemberJoin, Kind::MemberUpdate});
    CHECK(replayed == current);
    CHECK(diff(current, current, cause_resync).empty());
}

TEST_CASE("last_to_prune: enforces the age and size limits") {
    const Retention retention{std::chrono::hours(1), 1000};
    CHECK_FALSE(last_to_prune({.oldest = 1, .newest = 0, .size = 5000}, 0, retention));
    CHECK_FALSE(last_to_prune({.oldest = 5, .newest = 100, .size = 1000}, 4, retention));
    CHECK(last_to_prune({.oldest = 5, .newest = 100, .size = 1000}, 50, retention) == 50);
    CHECK(last_to_prune({.oldest = 1, .newest = 100, .size = 1001}, 0, retention) == 25);
    CHECK(last_to_prune({.oldest = 1, .newest = 100, .size = 1001}, 90, retention) == 90);
    CHECK(last_to_prune({.oldest = 1, .newest = 90000, .size = 0}, 80000, retention) == 20000);
    CHECK_FALSE(is_checkpoint_due(999, 5));
    CHECK(is_checkpoint_due(1000, 5));
    CHECK_FALSE(is_checkpoint_due(1000, 5000));
}

}  // namespace muster::history
