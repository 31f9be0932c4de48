#include "agent/features/history/leader_tracker.h"

#include <catch2/catch.hpp>

namespace muster::history {
namespace {

std::vector<Change> changes_of(Kind kind, const std::vector<Bytes>& names) {
    std::vector<Change> changes;
    for (const Bytes& name : names) {
        changes.emplace_back().kind = kind;
        changes.back().subject = name;
    }
    return changes;
}

TEST_CASE("LeaderTracker: records each leader once, and only on request") {
    LeaderTracker tracker;
    CHECK_FALSE(tracker.poll({"a"}, 0));
    tracker.request();
    CHECK(tracker.poll({"a"}, 0).value().subject == "a");
    tracker.request();
    CHECK_FALSE(tracker.poll({"a"}, 0));
    CHECK(tracker.poll({"b"}, 0).value().subject == "b");
    tracker.request_again();
    CHECK(tracker.poll({"b"}, 0));
    CHECK_FALSE(tracker.poll({}, 0));
}

TEST_CASE("LeaderTracker: only an agent that leaves reports that nobody leads, and only once") {
    LeaderTracker tracker;
    tracker.request();
    if (GENERATE(false, true))
        REQUIRE(tracker.poll({"a", true}, 0));
    CHECK_FALSE(tracker.poll({}, 0));
    const LeaderTracker::View leaving{.leader = {}, .is_leaving = true};
    CHECK(tracker.poll(leaving, 0).value().subject.empty());
    CHECK_FALSE(tracker.poll(leaving, 0));
}

TEST_CASE("LeaderTracker: only the leader repeats itself after a join or a refutation") {
    const LeaderTracker::View view{"a", GENERATE(false, true)};
    LeaderTracker tracker;
    tracker.request();
    REQUIRE(tracker.poll(view, 0));
    for (const Kind kind : {Kind::MemberJoin, Kind::MemberFailed, Kind::MemberUpdate}) {
        std::vector<Change> changes = changes_of(kind, {"b"});
        tracker.annotate(view, changes);
        CHECK(tracker.poll(view, 0).has_value() == (view.is_self && kind == Kind::MemberJoin));
    }
    CHECK(tracker.poll(view, 1).has_value() == view.is_self);
    CHECK_FALSE(tracker.poll(view, 1));
}

TEST_CASE("LeaderTracker: a suspect that returns causes no repeat") {
    const LeaderTracker::View view{"a", GENERATE(false, true)};
    LeaderTracker tracker;
    tracker.request();
    REQUIRE(tracker.poll(view, 0));
    std::vector<Change> changes = changes_of(Kind::MemberSuspect, {"b", "c"});
    tracker.annotate(view, changes);
    CHECK_FALSE(tracker.poll(view, 0));
    changes = changes_of(Kind::MemberCleared, {"b", "c"});
    tracker.annotate(view, changes);
    CHECK_FALSE(tracker.poll(view, 0));
}

TEST_CASE("LeaderTracker: names a new leader in the change that caused it") {
    LeaderTracker tracker;
    const auto payloads = [&](const char* leader, Kind kind, const std::vector<Bytes>& names) {
        std::vector<Change> changes = changes_of(kind, names);
        tracker.annotate({leader}, changes);
        CHECK_FALSE(tracker.poll({leader}, 0));
        std::string text;
        for (const Change& change : changes)
            text += change.payload + ";";
        return text;
    };
    CHECK(payloads("a", Kind::MemberJoin, {"a", "b", "c"}) == ";;;");
    CHECK(payloads("b", Kind::MemberFailed, {"a", "c"}) == "b;;");
    CHECK(payloads("b", Kind::MemberUpdate, {"b"}) == ";");
    CHECK(payloads("a", Kind::MemberJoin, {"a", "c"}) == "a;;");
    CHECK(payloads("b", Kind::MemberLeave, {"c"}) == "b;");  // c was the last without a priority
}

TEST_CASE("LeaderTracker: the first leader after a restart is named only if it is unexpected") {
    std::vector<Change> changes(2);
    changes[0].kind = Kind::MemberLeave;
    changes[0].subject = "b";
    changes[1].kind = Kind::MemberJoin;
    changes[1].subject = "a";
    const auto payloads_if_expecting = [&](const Bytes& expected) {
        LeaderTracker tracker;
        tracker.expect(expected);
        std::vector<Change> annotated = changes;
        tracker.annotate({.leader = "a"}, annotated);
        return annotated[0].payload + "," + annotated[1].payload;
    };
    CHECK(payloads_if_expecting("") == ",");
    CHECK(payloads_if_expecting("a") == ",");
    CHECK(payloads_if_expecting("b") == "a,");
    CHECK(payloads_if_expecting("c") == ",a");
}

}  // namespace
}  // namespace muster::history
