// What a leader that stays in office for long must not forget, and what it must.
#include "agent/election/leader_lease.h"
#include "agent/election/once.h"
#include "tests/unit/election/table.h"

using namespace muster;
using namespace muster::election;
using namespace muster::election::test;

namespace {

std::size_t handed_over(Table& table, const std::string& name) {
    const std::vector<Event>& events = table.seat(name).events;
    return static_cast<std::size_t>(std::count_if(events.begin(), events.end(), [](const auto& e) {
        return e.kind == Event::Kind::LeaderLost;
    }));
}

}  // namespace

TEST_CASE("a leader learns of new candidates, however many it has known") {
    LeaderLease tenure(7, TimePoint{});
    Record record;
    TimePoint now = TimePoint{} + 1h;
    const VoterId voter{1};
    for (std::uint64_t i = 2; i < 500; ++i) {
        now += 100ms;
        const std::uint64_t seq = tenure.begin_round(now, record);
        tenure.on_sent(voter, now);
        tenure.on_sent(VoterId{i}, now);
        AppendAnswer answer;
        answer.seq = seq;
        tenure.on_response(now, voter, answer);
        tenure.on_response(now, VoterId{i}, answer);
        REQUIRE(tenure.responded_within(VoterId{i}, now, 0ms));
        REQUIRE(tenure.peer(voter)->steady_since == TimePoint{} + 1h + 100ms);
    }
    CHECK(tenure.peer(VoterId{2}) == nullptr);
}

TEST_CASE("a leader whose disk hangs gives way, since it could change nothing") {
    Table table;
    table.found({"A", "B", "C"});
    table.run({"A"}, 3s);
    REQUIRE(table.leads("A"));
    table.run({"A"}, 1min);
    REQUIRE(table.leads("A"));
    table.seat("A").slow_disk = true;
    table.give("A", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.use_once(now, 1, OnceKey{1, 100}, out).empty());
    });
    table.run({"A"}, 9s);
    CHECK(table.leads("A"));
    table.run({"A"}, 2s);
    CHECK_FALSE(table.leads("A"));
    REQUIRE(table.seat("A").done.size() == 1);
    CHECK(table.seat("A").done[0].error == once_key_in_doubt_error);
    table.run({"A", "B", "C"}, 5s);
    CHECK((table.leads("B") || table.leads("C")));
    // It votes again once it is written.
    table.seat("A").slow_disk = false;
    table.end_write("A");
    CHECK_FALSE(table.at("A").write_failed());
}

TEST_CASE("a leader that is not used gives way at once again after a quiet time") {
    Table table;
    table.found({"A", "B", "C"});
    table.run({"A"}, 3s);
    table.give("B",
               [](Election& election, TimePoint, Output&) { election.set_wants_to_lead(true); });
    // Back and forth: each time later than the last.
    const auto again = [&](Duration within) {
        const std::size_t before = handed_over(table, "A");
        table.run({"A", "B"}, within);
        return handed_over(table, "A") > before;
    };
    const auto back_to_a = [&] {
        table.give("B", [](Election& election, TimePoint now, Output& out) {
            CHECK(election
                      .resign(now,
                              Resignation{{}, election.state().record->voter_named("A")->id, 0s},
                              out)
                      .empty());
        });
        table.settle();
        table.run({"A"}, 500ms);
        REQUIRE(table.leads("A"));
    };
    CHECK(again(5s));
    REQUIRE(table.leads("B"));
    back_to_a();
    CHECK_FALSE(again(20s));
    CHECK(again(20s));
    back_to_a();
    CHECK_FALSE(again(40s));
    CHECK(again(30s));
    // Months later.
    table.run({"B"}, 25min);
    back_to_a();
    CHECK(again(5s));
}
