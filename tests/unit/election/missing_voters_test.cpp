// The status while no leader can be elected: missing voters, and what blocks the bootstrap.
#include "tests/unit/election/test_cluster.h"

using namespace muster;
using namespace muster::election;
using namespace muster::election::test;

namespace {

std::string reason(TestCluster& fixture, const std::string& name) {
    const LeaderStatus view = fixture.at(name).leader(fixture.local(name));
    CHECK_FALSE(view.leader);
    CHECK(view.awaiting_bootstrap);
    CHECK(view.missing.empty());
    return view.reason;
}

}  // namespace

TEST_CASE("Election: before bootstrap, the status reports what it is waiting for") {
    TestCluster fixture;
    fixture.host("q1", 3);
    fixture.host("q2", 3);
    fixture.host("X").config.candidate = false;
    for (const char* name : {"q1", "q2", "X"})
        fixture.start(name);
    fixture.exchange_tags();
    CHECK(reason(fixture, "q1") == "not bootstrapped yet: 2 of 3 voters are present");
    CHECK(reason(fixture, "X") == "not bootstrapped yet: 2 of 3 voters are present");
    fixture.see("q1", seen_of("q3", CandidateTag{true, VoterId{3}, no_cluster, 5, 100}));
    fixture.see("X", seen_of("q3", CandidateTag{true, VoterId{3}, no_cluster, 5, 100}));
    CHECK(reason(fixture, "q1") ==
          "not bootstrapped yet: q3 expects 5 voters, but this host expects 3");
    CHECK(reason(fixture, "X") == "not bootstrapped yet: q3 expects 5 voters, but q1 expects 3");
    fixture.see("q1", seen_of("q3", CandidateTag{true, VoterId{3}, no_cluster, 3, 100}));
    CHECK(reason(fixture, "q1") ==
          "not bootstrapped yet: all 3 voters are present and about to bootstrap");
    // Nothing is reported once a cluster exists.
    fixture.see("q1", seen_of("q4", CandidateTag{true, VoterId{4}, ClusterId{9}, 3, 100}));
    CHECK_FALSE(fixture.at("q1").leader(fixture.local("q1")).awaiting_bootstrap);
}

TEST_CASE("Election: the status names the missing voters when they prevent an election") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.host("X").config.candidate = false;
    fixture.start("X");
    fixture.exchange_tags();
    fixture.run({"A"}, 3s);
    const auto ask = [&] {
        fixture.apply_input("X", [](Election& election, TimePoint now, Output& out) {
            election.query_leader(now, QueryScope::Three, out);
        });
        fixture.settle();
        return fixture.at("X").leader(fixture.local("X")).reachable;
    };
    // Spares also have the cluster in their candidate tag.
    for (std::uint64_t spare = 11; spare < 14; ++spare) {
        const CandidateTag mark{true, VoterId{spare}, fixture.at("A").candidate_tag().cluster, 3,
                                100};
        fixture.see("X", seen_of("spare" + std::to_string(spare), mark));
    }
    CHECK(ask() == 3);
    CHECK(ask() == 3);
    const auto missing = [&](const std::string& name) {
        return fixture.at(name).leader(fixture.local(name)).missing;
    };
    const auto lose = [&](const std::string& name) {
        MemberHint gone = seen_of(name, fixture.at(name).candidate_tag());
        gone.alive = false;
        fixture.crash(name);
        fixture.see("X", gone);
        fixture.run({"A"}, 10s);
    };
    CHECK(missing("A").empty());
    CHECK(missing("X").empty());
    lose("C");
    CHECK(fixture.leads("A"));
    CHECK(missing("A").empty());
    CHECK(missing("X").empty());
    lose("B");
    CHECK(missing("A") == std::vector<Bytes>{"B", "C"});
    CHECK(missing("X") == std::vector<Bytes>{"B", "C"});
    CHECK(ask() == 1);
}

TEST_CASE("Election: a member that joined after all voters failed reports them missing") {
    TestCluster fixture;
    fixture.host("X").config.candidate = false;
    fixture.start("X");
    const auto see = [&](std::uint64_t voter, bool alive) {
        MemberHint seen = seen_of("v" + std::to_string(voter),
                                  CandidateTag{true, VoterId{voter}, ClusterId{9}, 3, 100});
        seen.alive = alive;
        fixture.see("X", seen);
        return fixture.at("X").leader(fixture.local("X"));
    };
    see(1, false);
    see(2, false);
    CHECK(see(3, false).missing == std::vector<Bytes>{"v1", "v2", "v3"});
    // One voter is alive and will be queried.
    CHECK(see(3, true).missing.empty());
    CHECK(see(3, false).missing.size() == 3);
}

TEST_CASE("LeaderLookup: an old response does not keep a failed voter reachable") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.host("X").config.candidate = false;
    fixture.start("X");
    fixture.exchange_tags();
    fixture.run({"A"}, 3s);
    fixture.apply_input("X", [](Election& election, TimePoint now, Output& out) {
        election.query_leader(now, QueryScope::Three, out);
    });
    fixture.settle();
    REQUIRE(fixture.at("X").leader(fixture.local("X")).reachable == 3);
    for (const char* name : {"A", "B", "C"}) {
        MemberHint failed = seen_of(name, fixture.at(name).candidate_tag());
        failed.alive = false;
        fixture.crash(name);
        fixture.see("X", failed);
    }
    fixture.pass(40s);
    CHECK(fixture.at("X").leader(fixture.local("X")).reachable == 0);
}

TEST_CASE("Election: a rebuilt voter is unreachable from its first tag on") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.host("X").config.candidate = false;
    fixture.start("X");
    fixture.exchange_tags();
    fixture.run({"A"}, 3s);
    const auto look_up = [&] {
        fixture.apply_input("X", [](Election& election, TimePoint now, Output& out) {
            election.query_leader(now, QueryScope::Three, out);
        });
        fixture.settle();
    };
    const auto status = [&](const std::string& name) {
        return fixture.at(name).leader(fixture.local(name));
    };
    look_up();
    REQUIRE(status("X").voters.at(2).reachable);
    fixture.crash("C");

    SECTION("although the voters still count its old id") {
        // A host announces the plain tag until it has stored its new id.
        const CandidateTag tag =
            GENERATE(CandidateTag{}, CandidateTag{true, VoterId{5}, no_cluster, 3, 100});
        fixture.see("X", seen_of("C", tag));
        look_up();
        CHECK_FALSE(status("X").voters.at(2).reachable);
        fixture.see("A", seen_of("C", tag));
        CHECK_FALSE(status("A").voters.at(2).reachable);
    }
    SECTION("and stays so when it has got the record, but does not vote yet") {
        CandidateTag tag{true, VoterId{5}, no_cluster, 3, 100};
        fixture.see("X", seen_of("C", tag));
        look_up();  // the voters have not noticed the crash yet
        fixture.run({"A"}, 500ms);
        tag.cluster = fixture.at("A").candidate_tag().cluster;
        fixture.see("X", seen_of("C", tag));
        CHECK_FALSE(status("X").leader);
        look_up();
        CHECK(status("X").leader);
        CHECK_FALSE(status("X").voters.at(2).reachable);
    }
    SECTION("and an earlier response expires, although the voter already has the record") {
        fixture.run({"A"}, 500ms);
        REQUIRE(status("X").leader);
        const CandidateTag tag{true, VoterId{5}, fixture.at("A").candidate_tag().cluster, 3, 100};
        fixture.see("X", seen_of("C", tag));
        CHECK_FALSE(status("X").leader);  // so the next request queries the voters
        look_up();
        CHECK(status("X").leader);
        CHECK_FALSE(status("X").voters.at(2).reachable);
    }
}
