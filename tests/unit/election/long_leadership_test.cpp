// State that a long-running leader must keep or discard.
#include <algorithm>

#include "agent/core/election/leader_lease.h"
#include "agent/core/election/once.h"
#include "tests/unit/election/test_cluster.h"

using namespace muster;
using namespace muster::election;
using namespace muster::election::test;

namespace {

std::size_t handed_over(TestCluster& fixture, const std::string& name) {
    const std::vector<Event>& events = fixture.host(name).events;
    return static_cast<std::size_t>(std::ranges::count_if(
        events, [](const auto& e) { return e.kind == Event::Kind::LeaderLost; }));
}

}  // namespace

TEST_CASE("Election: a leader learns of new candidates, however many it has seen") {
    LeaderLease tenure(7, TimePoint{});
    Record record;
    TimePoint now = TimePoint{} + 1h;
    const VoterId voter{1};
    for (std::uint64_t i = 2; i < 500; ++i) {
        now += 100ms;
        const std::uint64_t seq = tenure.begin_round(now, record);
        tenure.on_sent(voter, now);
        tenure.on_sent(VoterId{i}, now);
        AppendResponse answer;
        answer.seq = seq;
        tenure.on_response(now, voter, answer);
        tenure.on_response(now, VoterId{i}, answer);
        REQUIRE(tenure.responded_within(VoterId{i}, now, 0ms));
        REQUIRE(tenure.peer(voter)->steady_since == TimePoint{} + 1h + 100ms);
    }
    CHECK(tenure.peer(VoterId{2}) == nullptr);
}

TEST_CASE("Election: a leader with a stuck disk resigns") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.run({"A"}, 3s);
    REQUIRE(fixture.leads("A"));
    fixture.run({"A"}, 1min);
    REQUIRE(fixture.leads("A"));
    fixture.host("A").slow_disk = true;
    fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.use_once(now, 1, OnceKey{1, 100}, out));
    });
    fixture.run({"A"}, 9s);
    CHECK(fixture.leads("A"));
    fixture.run({"A"}, 2s);
    CHECK_FALSE(fixture.leads("A"));
    REQUIRE(fixture.host("A").done.size() == 1);
    CHECK(fixture.host("A").done[0].error == once_key_in_doubt_error);
    fixture.run({"A", "B", "C"}, 5s);
    CHECK((fixture.leads("B") || fixture.leads("C")));
    // It votes again once the write completes.
    fixture.host("A").slow_disk = false;
    fixture.end_write("A");
    CHECK_FALSE(fixture.at("A").write_failed());
}

TEST_CASE("Election: an idle leader's transfer back-off resets after a quiet period") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.run({"A"}, 3s);
    fixture.apply_input(
        "B", [](Election& election, TimePoint, Output&) { election.set_wants_to_lead(true); });
    // Leadership moves back and forth, with a longer back-off each time.
    const auto again = [&](Duration within) {
        const std::size_t before = handed_over(fixture, "A");
        fixture.run({"A", "B"}, within);
        return handed_over(fixture, "A") > before;
    };
    const auto back_to_a = [&] {
        fixture.apply_input("B", [](Election& election, TimePoint now, Output& out) {
            CHECK(election.resign(
                now, Resignation{{}, election.state().record->voter_named("A")->id, 0s}, out));
        });
        fixture.settle();
        fixture.run({"A"}, 500ms);
        REQUIRE(fixture.leads("A"));
    };
    CHECK(again(5s));
    REQUIRE(fixture.leads("B"));
    back_to_a();
    CHECK_FALSE(again(20s));
    CHECK(again(20s));
    back_to_a();
    CHECK_FALSE(again(40s));
    CHECK(again(30s));
    // A long quiet period passes.
    fixture.run({"B"}, 25min);
    back_to_a();
    CHECK(again(5s));
}
