// Rules outside the numbered schedules: voter changes, resignation, disks, two clusters and status.
// Invariant I7 is in docs/internals/election.md.
#include <algorithm>

#include "tests/unit/election/test_cluster.h"

using namespace muster;
using namespace muster::election;
using namespace muster::election::test;

namespace {

TestCluster led_by_a(const std::vector<std::string>& names = {"A", "B", "C"}) {
    TestCluster fixture;
    fixture.bootstrap(names);
    fixture.run({"A"}, 3s);
    REQUIRE(fixture.leads("A"));
    return fixture;
}

// Spares are ready at once.
void join(TestCluster& fixture, const std::string& name) {
    fixture.host(name);
    fixture.start(name);
    fixture.exchange_tags();
    fixture.run({"A"}, 3s);
}

std::string change(TestCluster& fixture, RequestId request, const Change& change) {
    std::string error;
    fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
        if (const Result<void> queued = election.change(now, request, change, out); !queued)
            error = queued.error().text;
    });
    fixture.settle();
    return error;
}

std::set<Bytes> voters(TestCluster& fixture, const std::string& name) {
    std::set<Bytes> names;
    for (const Voter& voter : fixture.at(name).state().record->voters)
        names.insert(voter.name);
    return names;
}

Voter voter_at(TestCluster& fixture, const std::string& name) {
    return {name, fixture.at(name).state().id, 100};
}

bool happened(TestCluster& fixture, const std::string& name, Event::Kind kind) {
    const auto& events = fixture.host(name).events;
    return std::ranges::contains(events, kind, &Event::kind);
}

}  // namespace

TEST_CASE("Election: adding, replacing or removing a voter completes once a majority has it") {
    TestCluster fixture = led_by_a();
    join(fixture, "D");
    CHECK(change(fixture, 1, Change{voter_at(fixture, "D")}).empty());
    fixture.run({"A"}, 1s);
    CHECK(voters(fixture, "C") == std::set<Bytes>{"A", "B", "C", "D"});
    REQUIRE(fixture.host("A").done.size() == 1);
    CHECK(fixture.host("A").done[0].error.empty());
    CHECK(!fixture.at("A").state().record->in_flight());
    CHECK(fixture.at("D").is_voter());
    // The next change has to wait.
    CHECK(change(fixture, 2, Change{{}, voter_at(fixture, "B").id}).empty());
    CHECK(change(fixture, 3, Change{{}, voter_at(fixture, "C").id}) ==
          "another voter change is in progress");
    fixture.run({"A"}, 5s);
    CHECK(voters(fixture, "A").count("B") == 1);
    fixture.run({"A"}, 7s);
    CHECK(voters(fixture, "D") == std::set<Bytes>{"A", "C", "D"});
    CHECK(fixture.host("A").done.size() == 2);
}

TEST_CASE("Election: only the leader changes the voters, and it cannot remove itself") {
    TestCluster fixture = led_by_a();
    CHECK(change(fixture, 1, Change{{}, voter_at(fixture, "A").id}) ==
          "cannot remove the leader: transfer leadership first");
    CHECK(change(fixture, 1, Change{{}, VoterId{4711}}) == "the member is not a voter");
    fixture.apply_input("B", [&](Election& election, TimePoint now, Output& out) {
        CHECK(election.change(now, 1, Change{{}, VoterId{1}}, out).error().text ==
              "this agent is not the leader");
    });
}

TEST_CASE("Election: a record change can raise the lease or lower it sharply") {
    TestCluster fixture = led_by_a();
    CHECK(change(fixture, 1, Change{{}, no_voter, 5000}).empty());
    fixture.run({"A", "B", "C"}, 15s);
    CHECK(fixture.leads("A"));
    CHECK(fixture.at("C").state().record->lease_ms == 5000);
    CHECK(fixture.on_disk("C").longest_promise_ms == promise_ms(5000, 10000));
    CHECK(change(fixture, 2, Change{{}, no_voter, 150}).empty());
    fixture.run({"A", "B", "C"}, 15s);
    CHECK(fixture.leads("A"));
    CHECK(fixture.at("C").state().record->lease_ms == 150);
    CHECK(fixture.at("A").lease_end() - fixture.local("A") <= 150ms);
}

TEST_CASE("Election: a voter that lost its disk is replaced by its new ID without settling") {
    TestCluster fixture = led_by_a();
    fixture.wipe("B");
    fixture.exchange_tags();
    const VoterId id = fixture.at("B").state().id;
    fixture.run({"A", "B", "C"}, 6s);
    REQUIRE(fixture.leads("A"));
    CHECK(fixture.at("A").state().record->voter(id) != nullptr);
    CHECK(voters(fixture, "A") == std::set<Bytes>{"A", "B", "C"});
    CHECK(fixture.at("B").is_voter());
}

TEST_CASE("Election: a voter that leaves permanently is replaced by a ready spare") {
    TestCluster fixture = led_by_a();
    join(fixture, "D");
    fixture.at("B").set_departing(true);
    fixture.run({"A", "B", "C"}, 20s);
    CHECK(voters(fixture, "A").count("B") == 1);  // D has not settled
    fixture.run({"A", "B", "C"}, 20s);
    CHECK(voters(fixture, "A") == std::set<Bytes>{"A", "C", "D"});
}

TEST_CASE("Election: a spare from a zone without a voter is preferred") {
    TestCluster fixture = led_by_a();
    join(fixture, "D");
    join(fixture, "E");
    for (const auto& [name, zone] :
         {std::pair("A", "east"), std::pair("B", "west"), std::pair("C", "north"),
          std::pair("D", "east"), std::pair("E", "south")}) {
        MemberHint seen = seen_of(name, fixture.at(name).candidate_tag());
        seen.zone = zone;
        fixture.see("A", seen);
    }
    fixture.run({"A", "B", "C"}, 40s);  // both have settled
    fixture.at("B").set_departing(true);
    fixture.run({"A", "B", "C"}, 10s);
    CHECK(voters(fixture, "A") == std::set<Bytes>{"A", "C", "E"});
}

TEST_CASE("Election: a voter silent for replace_after is replaced only if gossip agrees") {
    TestCluster fixture;
    fixture.host("A").config.replace_after = 20s;
    fixture.bootstrap({"A", "B", "C"});
    fixture.run({"A"}, 3s);
    join(fixture, "D");
    fixture.crash("B");
    fixture.run({"A", "C", "D"}, 40s);
    CHECK(voters(fixture, "A").count("B") == 1);  // gossip still reports it alive
    MemberHint gone = seen_of("B", CandidateTag{});
    gone.alive = false;
    fixture.see("A", gone);
    fixture.run({"A", "C", "D"}, 5s);
    CHECK(voters(fixture, "A") == std::set<Bytes>{"A", "C", "D"});
}

TEST_CASE("Election: leadership moves after a delay to a waiting or preferred voter") {
    SECTION("a client waits on another voter") {
        TestCluster fixture = led_by_a();
        fixture.run({"A", "B", "C"}, 1s);
        fixture.at("B").set_wants_to_lead(true);
        fixture.run({"A", "B", "C"}, 5s);
        CHECK(fixture.leads("B"));
        // Another voter's request is ignored until the transfer back-off expires.
    }
    SECTION("the leader has an active holder") {
        TestCluster fixture = led_by_a();
        fixture.at("B").set_wants_to_lead(true);
        fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
            CHECK(election.hold(now, 1, "job", out));
        });
        for (unsigned i = 0; i < 50; ++i) {
            fixture.run({"A", "B", "C"}, 100ms);
            fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
                CHECK(election.hold(now, 1, "job", out));
            });
        }
        CHECK(fixture.leads("A"));
    }
    SECTION("another voter is preferred") {
        TestCluster fixture;
        fixture.host("B").config.priority = 200;
        fixture.bootstrap({"A", "B", "C"});
        fixture.run({"A"}, 4s);
        REQUIRE(fixture.leads("A"));
        fixture.run({"A", "B", "C"}, 25s);
        CHECK(fixture.leads("A"));
        fixture.run({"A", "B", "C"}, 10s);
        CHECK(fixture.leads("B"));
    }
}

TEST_CASE("Election: a leader that resigns lets another voter win") {
    TestCluster fixture = led_by_a();
    fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.resign(now, Resignation{RequestId{9}, no_voter, 10s}, out));
    });
    fixture.settle();
    CHECK(!fixture.leads("A"));
    REQUIRE(fixture.host("A").done.size() == 1);
    CHECK(fixture.host("A").done[0].request == 9);
    CHECK(happened(fixture, "A", Event::Kind::LeaderLost));
    fixture.run({"A", "B", "C"}, 3s);
    CHECK((fixture.leads("B") || fixture.leads("C")));
}

TEST_CASE("Election: a failed write stops voting and leading, and is reported") {
    TestCluster fixture = led_by_a();
    fixture.host("A").slow_disk = true;
    CHECK(change(fixture, 1, Change{{}, no_voter, 0, 5}).empty());
    REQUIRE(fixture.host("A").write.has_value());
    CHECK(fixture.leads("A"));  // a stuck disk does not stop its renewals
    fixture.run({"A"}, 5s);
    CHECK(fixture.leads("A"));
    fixture.end_write("A", /*works=*/false);
    CHECK(!fixture.leads("A"));
    CHECK(fixture.at("A").write_failed());
    REQUIRE(!fixture.host("A").notices.empty());
    CHECK(fixture.host("A").notices[0].level == Notice::Level::Error);
    CHECK(fixture.host("A").done[0].error ==
          "leadership was lost: the change may or may not have been made");
    fixture.run({"A", "B", "C"}, 5s);
    CHECK((fixture.leads("B") || fixture.leads("C")));
    CHECK(fixture.at("A").state().term < fixture.term("B"));
}

TEST_CASE("Election: a vote is sent only after it is on disk (I7)") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.isolate("C");
    fixture.host("B").slow_disk = true;
    fixture.run({"A"}, 1s);
    REQUIRE(fixture.host("B").write.has_value());
    CHECK(fixture.at("A").lease_term() == 0);
    CHECK(fixture.on_disk("B").voted_for == no_voter);
    fixture.host("B").slow_disk = false;
    fixture.end_write("B");
    CHECK(fixture.on_disk("B").voted_for == fixture.at("A").state().id);
    CHECK(fixture.leads("A"));
}

TEST_CASE("Election: voters report the leader, the reachable voters and their loss") {
    TestCluster fixture = led_by_a();
    fixture.run({"A", "B", "C"}, 500ms);
    const LeaderStatus own = fixture.at("A").leader(fixture.local("A"));
    CHECK(own.leader == Bytes("A"));
    CHECK(own.self);
    CHECK(own.fenced);
    CHECK(own.reachable == 3);
    CHECK(own.lease_ms > 600);
    const LeaderStatus other = fixture.at("B").leader(fixture.local("B"));
    CHECK(other.leader == Bytes("A"));
    CHECK(!other.self);
    CHECK(other.term == own.term);
    CHECK(other.age_ms <= 100);
    fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.resign(now, {}, out));
    });
    fixture.settle();
    for (const char* name : {"A", "B", "C"}) {
        const LeaderStatus between = fixture.at(name).leader(fixture.local(name));
        INFO(name);
        CHECK(!between.leader);
        CHECK(between.reason == "an election is in progress");
        CHECK(between.reachable == 3);
    }
    fixture.run({"A"}, 6s);
    REQUIRE(fixture.leads("A"));
    fixture.crash("B");
    fixture.crash("C");
    fixture.run({"A"}, 5s);
    const LeaderStatus none = fixture.at("A").leader(fixture.local("A"));
    CHECK(!none.leader);
    CHECK(none.reason == "1 of 3 voters reachable");
    CHECK(happened(fixture, "A", Event::Kind::QuorumLost));
    fixture.start("B");
    fixture.run({"A", "B"}, 6s);
    CHECK(happened(fixture, "A", Event::Kind::QuorumRegained));
}

TEST_CASE("Election: two clusters that meet are reported, and a reset one joins the other") {
    TestCluster fixture = led_by_a();
    HardState state;
    state.name = "X";
    state.id = VoterId{500};
    state.term = 40;
    state.record = fixture.at("A").state().record;
    state.record->cluster = ClusterId{88};
    state.record->key = {40, 3};
    state.record->voters = {{"X", VoterId{500}, 100}};
    state.record->target = 1;
    state.longest_promise_ms = 818;
    fixture.host("X");
    fixture.put("X", state);
    fixture.start("X");
    fixture.run({"A", "X"}, 3s);
    REQUIRE(fixture.leads("X"));
    fixture.host("Y").config.candidate = false;
    fixture.start("Y");
    fixture.exchange_tags();
    fixture.settle();
    const auto asked = [&] {
        fixture.apply_input("Y", [](Election& election, TimePoint now, Output& out) {
            election.query_leader(now, QueryScope::All, out);
        });
        fixture.settle();
        return fixture.at("Y").leader(fixture.local("Y"));
    };
    CHECK(asked().reason == "conflicting voter sets were found");
    CHECK(asked().conflict.size() == 2);
    const LeaderStatus view = fixture.at("A").leader(fixture.local("A"));
    CHECK(view.leader == Bytes("A"));
    REQUIRE(view.conflict.size() == 1);
    CHECK(view.conflict[0].cluster == ClusterId{88});
    CHECK(view.conflict[0].leader == "X");
    CHECK(view.conflict[0].term > 40);
    // X is the leader, so it resigns first.
    fixture.apply_input("X", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.reset(now, false, out).error().text ==
              "this agent is the leader; use --force to resign and reset");
        CHECK(election.reset(now, true, out));
    });
    fixture.settle();
    CHECK(fixture.at("X").state().id != VoterId{500});
    CHECK(!fixture.at("X").state().record);
    CHECK(fixture.at("X").state().term_floor >= 40);
    CHECK(fixture.at("X").ballot().wait_until() == fixture.local("X") + 818ms);
    fixture.exchange_tags();
    fixture.run({"A", "X"}, 3s);
    REQUIRE(fixture.at("X").state().record.has_value());
    CHECK(fixture.at("X").state().record->cluster == ClusterId{77});
    CHECK(!fixture.at("X").is_voter());
    // No tag names the other cluster, and it has been silent for a minute.
    fixture.run({"A", "X"}, 61s);
    CHECK(fixture.at("A").leader(fixture.local("A")).conflict.empty());
    // A non-voter sees a single cluster again, and does not report it as foreign.
    const LeaderStatus known = asked();
    CHECK(known.leader == Bytes("A"));
    CHECK(known.conflict.empty());
    fixture.pass(40s);
    const LeaderStatus later = fixture.at("Y").leader(fixture.local("Y"));
    CHECK_FALSE(later.leader);
    REQUIRE(later.last_leader);
    CHECK(later.last_leader->name == "A");
}

TEST_CASE("Election: a reset voter rejoins its previous cluster only if it sees no other") {
    TestCluster fixture = led_by_a();
    const bool met = GENERATE(true, false);
    CAPTURE(met);
    if (met)
        fixture.see("B", seen_of("X", CandidateTag{true, VoterId{500}, ClusterId{88}}));
    const VoterId before = fixture.at("B").state().id;
    fixture.apply_input("B", [](Election& election, TimePoint now, Output& out) {
        CHECK_FALSE(election.reset(now, false, out));
        CHECK(election.reset(now, true, out));
        CHECK(election.reset(now, true, out));  // a second reset, with no cluster
    });
    CHECK(fixture.at("B").state().id != before);
    const bool restarted = GENERATE(false, true);
    if (restarted) {
        fixture.crash("B");
        fixture.start("B");
    }
    fixture.exchange_tags();
    if (met)
        fixture.see("B", seen_of("X", CandidateTag{true, VoterId{500}, ClusterId{88}}));
    fixture.run({"A", "B", "C"}, 10s);
    REQUIRE(fixture.leads("A"));
    CHECK(fixture.at("B").state().record.has_value() == !met);
    CHECK(fixture.at("B").is_voter() == !met);
}

TEST_CASE("Election: spares that lost all voters bootstrap again after a reset") {
    TestCluster fixture = led_by_a();
    const std::set<std::string> spares{"D", "E", "F"};
    for (const std::string& name : spares) {
        fixture.host(name, 3);
        fixture.start(name);
    }
    fixture.exchange_tags();
    fixture.run({"A"}, 3s);
    for (const std::string name : {"A", "B", "C"}) {
        MemberHint gone = seen_of(name, fixture.at(name).candidate_tag());
        gone.alive = false;
        fixture.crash(name);
        for (const std::string& spare : spares)
            fixture.see(spare, gone);
    }
    const auto reset = [&](const std::string& name) {
        fixture.apply_input(name, [](Election& election, TimePoint now, Output& out) {
            CHECK(election.reset(now, true, out));
        });
        fixture.exchange_tags();
        fixture.run(spares, 20s);
    };
    reset("D");
    reset("E");
    CHECK(fixture.at("D").state().record.value_or(Record{}).cluster != ClusterId{77});
    CHECK_FALSE(fixture.at("D").is_voter());  // F is still in the old cluster
    reset("F");
    CHECK(fixture.leads("D") + fixture.leads("E") + fixture.leads("F") == 1);
    REQUIRE(fixture.at("D").state().record.has_value());
    CHECK(fixture.at("D").state().record->cluster != ClusterId{77});
    CHECK(voters(fixture, "D") == std::set<Bytes>{"D", "E", "F"});
}

TEST_CASE("Election: a changed priority applies unless no voter could lead with it") {
    TestCluster fixture = led_by_a();
    const auto configure = [&](const std::string& name, std::uint8_t priority) {
        fixture.crash(name);
        fixture.host(name).config.priority = priority;
        fixture.start(name);
        fixture.exchange_tags();
    };
    const auto priority = [&](const std::string& name) {
        return int{fixture.at("A").state().record->voter_named(name)->priority};
    };
    configure("B", 0);
    configure("C", 0);
    fixture.run({"A"}, 6s);
    CHECK(priority("B") == 0);
    CHECK(priority("C") == 0);
    CHECK(fixture.at("C").state().record->voter_named("B")->priority == 0);
    const MemberHint witness =
        seen_of("A", CandidateTag{true, fixture.at("A").state().id, ClusterId{77}, 0, 0});
    fixture.see("A", witness);
    fixture.run({"A"}, 6s);
    CHECK(priority("A") == 100);
    configure("B", 50);
    fixture.see("A", witness);
    fixture.run({"A"}, 6s);
    CHECK(priority("A") == 0);
    CHECK(priority("B") == 50);
}

TEST_CASE("Election: a voter reconfigured as a non-voter votes until it is removed") {
    TestCluster fixture = led_by_a({"A", "B", "C", "D"});
    const auto restart = [&] {
        fixture.crash("D");
        fixture.host("D").config.candidate = false;
        fixture.start("D");
        fixture.exchange_tags();
        fixture.run({"A"}, 6s);
    };
    restart();
    CHECK(fixture.at("D").candidate_tag().candidate);
    CHECK(fixture.at("A").leader(fixture.local("A")).reachable == 4);
    CHECK(change(fixture, 1, Change{{}, fixture.at("D").state().id, 0, 3}).empty());
    fixture.run({"A"}, 31s);  // spares are updated periodically
    REQUIRE(voters(fixture, "A") == std::set<Bytes>{"A", "B", "C"});
    restart();
    CHECK_FALSE(fixture.at("D").candidate_tag().candidate);
    // It queries the current voters, not the previous ones.
    fixture.apply_input("D", [](Election& election, TimePoint now, Output& out) {
        CHECK_FALSE(election.state().record);
        election.query_leader(now, QueryScope::All, out);
    });
    fixture.settle();
    CHECK(fixture.at("D").leader(fixture.local("D")).leader == Bytes("A"));
}

TEST_CASE("Election: a witness knows whether a majority is reachable, and never campaigns") {
    TestCluster fixture;
    fixture.host("W").config.priority = 0;
    fixture.bootstrap({"A", "B", "W"});
    fixture.run({"A"}, 3s);
    REQUIRE(fixture.leads("A"));
    const Term term = fixture.term("W");
    fixture.crash("A");
    fixture.crash("B");
    fixture.run({"W"}, 5s);
    CHECK(happened(fixture, "W", Event::Kind::QuorumLost));
    fixture.start("A");
    fixture.run({"W"}, 5s);
    CHECK(happened(fixture, "W", Event::Kind::QuorumRegained));
    CHECK(fixture.at("W").leader(fixture.local("W")).reachable == 2);
    CHECK(fixture.at("W").leader(fixture.local("W")).reason == "an election is in progress");
    CHECK(fixture.term("W") == term);
}

TEST_CASE("Election: witnesses left alone report that none can lead, and who is missing") {
    TestCluster fixture;
    fixture.host("W").config.priority = 0;
    fixture.host("X").config.priority = 0;
    fixture.bootstrap({"A", "W", "X"});
    fixture.run({"A"}, 3s);
    fixture.crash("A");
    fixture.run({"W", "X"}, 5s);
    const LeaderStatus view = fixture.at("W").leader(fixture.local("W"));
    CHECK(view.reason == "2 of 3 voters reachable, and none of them can lead (priority 0)");
    CHECK(view.missing == std::vector<Bytes>{"A"});
}

TEST_CASE("Election: a drained voter leads only if no other does") {
    TestCluster fixture = led_by_a();
    const bool other = GENERATE(true, false);
    CAPTURE(other);
    fixture.crash("A");
    fixture.apply_input("B",
                        [](Election& election, TimePoint, Output&) { election.set_drained(true); });
    fixture.run(other ? std::set<std::string>{"B", "C"} : std::set<std::string>{"B"}, 5s);
    CHECK(fixture.leads("C") == other);
    CHECK(fixture.leads("B") == !other);
}

TEST_CASE("Election: a reset waits for the pending write and for the lease holders") {
    TestCluster fixture = led_by_a();
    const VoterId before = fixture.at("A").state().id;
    fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
        REQUIRE(election.hold(now, HolderId{1}, "a command", out));
        REQUIRE(election.reset(now, true, out));
        CHECK(election.lease_term() != 0);
        CHECK(election.writing());
    });
    fixture.host("A").slow_disk = true;
    fixture.run({"A"}, 10ms);
    CHECK(fixture.at("A").state().id == before);
    CHECK_FALSE(fixture.leads("A"));
    fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
        election.released(now, HolderId{1}, out);
    });
    CHECK(fixture.at("A").state().id != before);
    CHECK(fixture.on_disk("A").id == before);
    // Reset again while the write is in progress.
    const VoterId second = fixture.at("A").state().id;
    fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.reset(now, true, out));
    });
    CHECK(fixture.at("A").state().id == second);
    fixture.end_write("A");
    CHECK(fixture.on_disk("A").id == second);
    fixture.end_write("A");
    CHECK_FALSE(fixture.at("A").writing());
    CHECK(fixture.on_disk("A").id == fixture.at("A").state().id);
    CHECK(fixture.on_disk("A").id != second);
    CHECK(fixture.on_disk("A").forsaken == ClusterId{77});
}

TEST_CASE("Election: the bully rule picks a remaining member by priority, then by name") {
    GossipHints view;
    const auto add = [&](const char* name, unsigned priority) -> MemberHint {
        MemberHint seen = seen_of(name, CandidateTag{});
        seen.tag.priority = static_cast<std::uint8_t>(priority);
        view.update(seen);
        return seen;
    };
    CHECK(view.bully_leader() == nullptr);
    add("n2", 100);
    MemberHint low = add("n1", 100);
    MemberHint high = add("n9", 200);
    add("n0", 0);
    CHECK(view.bully_leader()->name == "n9");
    high.leaving = true;
    view.update(high);
    CHECK(view.bully_leader()->name == "n1");
    low.drained = true;
    view.update(low);
    CHECK(view.bully_leader()->name == "n2");
    low.drained = false;
    low.held_out = true;
    view.update(low);
    CHECK(view.bully_leader()->name == "n2");
    CHECK(view.remove("n2"));
    CHECK(!view.remove("n2"));
    CHECK(view.bully_leader() == nullptr);
}
