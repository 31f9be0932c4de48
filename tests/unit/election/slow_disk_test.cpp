// What a voter may answer while its disk is busy.
// Schedule F25 is in docs/internals/election.md.
#include "tests/unit/election/test_cluster.h"

namespace muster::election::test {
namespace {

// A leads, C is cut off, and B is writing a record with a --once key.
struct WritingVoter : TestCluster {
    WritingVoter() {
        bootstrap({"A", "B", "C"});
        run({"A"}, 2s);
        isolate("C");
        host("B").slow_disk = true;
        apply_input("A", [](Election& election, TimePoint at, Output& out) {
            REQUIRE(election.use_once(at, 1, OnceKey{1, 100}, out));
        });
        settle();
        REQUIRE(host("B").write);
    }
};

TEST_CASE("Election: a voter promises during a write but does not acknowledge it (F25)") {
    WritingVoter fixture;
    fixture.run({"A", "B"}, 3s);
    CHECK(fixture.leads("A"));
    CHECK(fixture.host("A").done.empty());
    SECTION("the write completes") {
        fixture.end_write("B");
        REQUIRE(fixture.host("A").done.size() == 1);
        CHECK(fixture.host("A").done[0].error.empty());
    }
    SECTION("the leader dies and the voter restarts") {
        fixture.crash("A");
        fixture.host("B").slow_disk = false;
        fixture.start("B");
        fixture.heal();
        fixture.run({"B"}, 3s);
        REQUIRE(fixture.leads("B"));
        CHECK(fixture.on_disk("B").record->once.empty());
    }
}

TEST_CASE("Election: a write that fails or stalls for 10 s ends a voter's promises") {
    WritingVoter fixture;
    if (GENERATE(false, true))
        fixture.end_write("B", /*works=*/false);
    else
        fixture.run({"A"}, 10s);
    REQUIRE(fixture.leads("A"));
    fixture.run({"A"}, 1s);
    CHECK_FALSE(fixture.leads("A"));
}

TEST_CASE("Election: a promise waits for the write of a new term or a longer promise") {
    WritingVoter fixture;
    if (GENERATE(false, true))
        fixture.end_write("B");
    const HardState leader = fixture.at("A").state();
    Header header{leader.record->cluster, leader.id, "A", fixture.at("B").state().id, leader.term};
    Append append;
    append.seq = 1000;
    append.promise_ms = leader.longest_promise_ms;
    if (GENERATE(false, true))
        ++header.term;
    else
        ++append.promise_ms;
    fixture.withhold("AppendResponse");
    fixture.deliver({"A", "B", encode(Message{header, append})});
    CHECK(fixture.withheld.empty());
    while (fixture.host("B").write)
        fixture.end_write("B");
    REQUIRE_FALSE(fixture.withheld.empty());
    CHECK(std::get<AppendResponse>(fixture.withheld.back().message().body).seq == append.seq);
}

TEST_CASE("Election: a new leader whose first write hangs gives way to healthy voters") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.host("A").slow_disk = true;
    fixture.run({"A"}, 2s);
    REQUIRE(fixture.host("A").write);
    fixture.end_write("A");
    REQUIRE(fixture.at("A").lease_term() != 0);
    fixture.run({"A", "B"}, 2s);
    CHECK(fixture.leads("B"));
}

TEST_CASE("Election: a voter whose write hangs is no successor, and no change relies on it") {
    WritingVoter fixture;
    fixture.heal();
    fixture.run({"A"}, 1s);
    Change change;
    change.remove = fixture.at("C").state().id;
    CHECK(fixture.at("A").transfer_target(fixture.local("A")) == change.remove);
    fixture.apply_input("A", [&change](Election& election, TimePoint now, Output& out) {
        REQUIRE(election.change(now, 2, change, out));
    });
    fixture.run({"A"}, 12s);
    CHECK(fixture.leads("A"));
    CHECK(fixture.on_disk("A").record->voters.size() == 3);
}

TEST_CASE("Election: a slow voter skips the records that it has missed") {
    WritingVoter fixture;
    fixture.heal();
    for (RequestId key = 2; key < 10; ++key) {
        fixture.apply_input("A", [key](Election& election, TimePoint now, Output& out) {
            REQUIRE(election.use_once(now, key, OnceKey{key, 100}, out));
        });
        fixture.run({"A"}, 200ms);
    }
    fixture.end_write("B");
    fixture.end_write("B");
    CHECK(fixture.on_disk("B").record->once.size() == 9);
}

}  // namespace
}  // namespace muster::election::test
