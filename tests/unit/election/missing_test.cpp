// What is said while there can be no leader: who is missing, and why there is no cluster yet.
#include "tests/unit/election/table.h"

using namespace muster;
using namespace muster::election;
using namespace muster::election::test;

namespace {

std::string reason(Table& table, const std::string& name) {
    const LeaderStatus view = table.at(name).leader(table.local(name));
    CHECK_FALSE(view.leader);
    CHECK(view.awaiting_bootstrap);
    CHECK(view.missing.empty());
    return view.reason;
}

}  // namespace

TEST_CASE("a cluster that is not founded yet says what it waits for") {
    Table table;
    table.seat("q1", 3);
    table.seat("q2", 3);
    table.seat("X").config.candidate = false;
    for (const char* name : {"q1", "q2", "X"}) {
        table.start(name);
    }
    table.meet();
    CHECK(reason(table, "q1") == "not bootstrapped yet: 2 of 3 voters are present");
    CHECK(reason(table, "X") == "not bootstrapped yet: 2 of 3 voters are present");
    table.see("q1", seen_of("q3", CandidateTag{true, VoterId{3}, no_cluster, 5, 100}));
    table.see("X", seen_of("q3", CandidateTag{true, VoterId{3}, no_cluster, 5, 100}));
    CHECK(reason(table, "q1") ==
          "not bootstrapped yet: q3 expects 5 voters, but this host expects 3");
    CHECK(reason(table, "X") == "not bootstrapped yet: q3 expects 5 voters, but q1 expects 3");
    table.see("q1", seen_of("q3", CandidateTag{true, VoterId{3}, no_cluster, 3, 100}));
    CHECK(reason(table, "q1") ==
          "not bootstrapped yet: all 3 voters are present and about to bootstrap");
    // Of a cluster that there is, nobody says so.
    table.see("q1", seen_of("q4", CandidateTag{true, VoterId{4}, ClusterId{9}, 3, 100}));
    CHECK_FALSE(table.at("q1").leader(table.local("q1")).awaiting_bootstrap);
}

TEST_CASE("voters that are missing are named when nobody can lead without them") {
    Table table;
    table.found({"A", "B", "C"});
    table.seat("X").config.candidate = false;
    table.start("X");
    table.meet();
    table.run({"A"}, 3s);
    const auto ask = [&] {
        table.give("X", [](Election& election, TimePoint now, Output& out) {
            election.query_leader(now, QueryScope::Three, out);
        });
        table.settle();
        return table.at("X").leader(table.local("X")).reachable;
    };
    // Spares carry the mark of the cluster, too.
    for (std::uint64_t spare = 11; spare < 14; ++spare) {
        const CandidateTag mark{true, VoterId{spare}, table.at("A").candidate_tag().cluster, 3,
                                100};
        table.see("X", seen_of("spare" + std::to_string(spare), mark));
    }
    CHECK(ask() == 3);
    CHECK(ask() == 3);
    const auto missing = [&](const std::string& name) {
        return table.at(name).leader(table.local(name)).missing;
    };
    const auto lose = [&](const std::string& name) {
        MemberHint gone = seen_of(name, table.at(name).candidate_tag());
        gone.alive = false;
        table.crash(name);
        table.see("X", gone);
        table.run({"A"}, 10s);
    };
    CHECK(missing("A").empty());
    CHECK(missing("X").empty());
    lose("C");
    CHECK(table.leads("A"));
    CHECK(missing("A").empty());
    CHECK(missing("X").empty());
    lose("B");
    CHECK(missing("A") == std::vector<Bytes>{"B", "C"});
    CHECK(missing("X") == std::vector<Bytes>{"B", "C"});
    CHECK(ask() == 1);
}

TEST_CASE("who came when all voters were gone already says that they are missing") {
    Table table;
    table.seat("X").config.candidate = false;
    table.start("X");
    const auto see = [&](std::uint64_t voter, bool alive) {
        MemberHint seen = seen_of("v" + std::to_string(voter),
                                  CandidateTag{true, VoterId{voter}, ClusterId{9}, 3, 100});
        seen.alive = alive;
        table.see("X", seen);
        return table.at("X").leader(table.local("X"));
    };
    see(1, false);
    see(2, false);
    CHECK(see(3, false).missing == std::vector<Bytes>{"v1", "v2", "v3"});
    // One is there, and will be asked.
    CHECK(see(3, true).missing.empty());
    CHECK(see(3, false).missing.size() == 3);
}

TEST_CASE("LeaderLookup: an old response does not keep a failed voter reachable") {
    Table table;
    table.found({"A", "B", "C"});
    table.seat("X").config.candidate = false;
    table.start("X");
    table.meet();
    table.run({"A"}, 3s);
    table.give("X", [](Election& election, TimePoint now, Output& out) {
        election.query_leader(now, QueryScope::Three, out);
    });
    table.settle();
    REQUIRE(table.at("X").leader(table.local("X")).reachable == 3);
    for (const char* name : {"A", "B", "C"}) {
        MemberHint failed = seen_of(name, table.at(name).candidate_tag());
        failed.alive = false;
        table.crash(name);
        table.see("X", failed);
    }
    table.pass(40s);
    CHECK(table.at("X").leader(table.local("X")).reachable == 0);
}
