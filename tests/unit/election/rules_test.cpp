// Rules that no schedule names: changes of the set, giving up by itself, disks, two clusters,
// views.
#include "tests/unit/election/table.h"

using namespace muster;
using namespace muster::election;
using namespace muster::election::test;

namespace {

Table led_by_a(const std::vector<std::string>& names = {"A", "B", "C"}) {
    Table table;
    table.found(names);
    table.run({"A"}, 3s);
    REQUIRE(table.leads("A"));
    return table;
}

// Spares are ready at once.
void join(Table& table, const std::string& name) {
    table.seat(name);
    table.start(name);
    table.meet();
    table.run({"A"}, 3s);
}

std::string change(Table& table, RequestId request, const Change& change) {
    std::string error;
    table.give("A", [&](Election& election, TimePoint now, Output& out) {
        error = election.change(now, request, change, out);
    });
    table.settle();
    return error;
}

std::set<Bytes> voters(Table& table, const std::string& name) {
    std::set<Bytes> names;
    for (const Voter& voter : table.at(name).state().record->voters) {
        names.insert(voter.name);
    }
    return names;
}

Voter voter_at(Table& table, const std::string& name) {
    return {name, table.at(name).state().id, 100};
}

bool happened(Table& table, const std::string& name, Event::Kind kind) {
    const auto& events = table.seat(name).events;
    return std::any_of(events.begin(), events.end(),
                       [kind](const Event& event) { return event.kind == kind; });
}

}  // namespace

TEST_CASE("a voter is added, swapped and removed, and each is done when a majority holds it") {
    Table table = led_by_a();
    join(table, "D");
    CHECK(change(table, 1, Change{voter_at(table, "D")}).empty());
    table.run({"A"}, 1s);
    CHECK(voters(table, "C") == std::set<Bytes>{"A", "B", "C", "D"});
    REQUIRE(table.seat("A").done.size() == 1);
    CHECK(table.seat("A").done[0].error.empty());
    CHECK(!table.at("A").state().record->in_flight());
    CHECK(table.at("D").is_voter());
    // The next one waits its time.
    CHECK(change(table, 2, Change{{}, voter_at(table, "B").id}).empty());
    CHECK(change(table, 3, Change{{}, voter_at(table, "C").id}) ==
          "another voter change is in progress");
    table.run({"A"}, 5s);
    CHECK(voters(table, "A").count("B") == 1);
    table.run({"A"}, 7s);
    CHECK(voters(table, "D") == std::set<Bytes>{"A", "C", "D"});
    CHECK(table.seat("A").done.size() == 2);
}

TEST_CASE("the leader does not remove itself, and nobody else changes anything") {
    Table table = led_by_a();
    CHECK(change(table, 1, Change{{}, voter_at(table, "A").id}) ==
          "cannot remove the leader: transfer leadership first");
    CHECK(change(table, 1, Change{{}, VoterId{4711}}) == "the member is not a voter");
    table.give("B", [&](Election& election, TimePoint now, Output& out) {
        CHECK(election.change(now, 1, Change{{}, VoterId{1}}, out) ==
              "this agent is not the leader");
    });
}

TEST_CASE("the lease is changed like a voter, up and far down") {
    Table table = led_by_a();
    CHECK(change(table, 1, Change{{}, no_voter, 5000}).empty());
    table.run({"A", "B", "C"}, 15s);
    CHECK(table.leads("A"));
    CHECK(table.at("C").state().record->lease_ms == 5000);
    CHECK(table.on_disk("C").longest_promise_ms == promise_ms(5000, 10000));
    CHECK(change(table, 2, Change{{}, no_voter, 150}).empty());
    table.run({"A", "B", "C"}, 15s);
    CHECK(table.leads("A"));
    CHECK(table.at("C").state().record->lease_ms == 150);
    CHECK(table.at("A").lease_end() - table.local("A") <= 150ms);
}

TEST_CASE("a voter whose disk was lost is swapped for its new self, without waiting to settle") {
    Table table = led_by_a();
    table.wipe("B");
    table.meet();
    const VoterId id = table.at("B").state().id;
    table.run({"A", "B", "C"}, 6s);
    REQUIRE(table.leads("A"));
    CHECK(table.at("A").state().record->voter(id) != nullptr);
    CHECK(voters(table, "A") == std::set<Bytes>{"A", "B", "C"});
    CHECK(table.at("B").is_voter());
}

TEST_CASE("a voter that leaves for good is swapped with a spare that is ready") {
    Table table = led_by_a();
    join(table, "D");
    table.at("B").set_departing(true);
    table.run({"A", "B", "C"}, 20s);
    CHECK(voters(table, "A").count("B") == 1);  // D has not settled
    table.run({"A", "B", "C"}, 20s);
    CHECK(voters(table, "A") == std::set<Bytes>{"A", "C", "D"});
}

TEST_CASE("of two spares that are ready the one from a zone without a voter is taken") {
    Table table = led_by_a();
    join(table, "D");
    join(table, "E");
    for (const auto& [name, zone] :
         {std::pair("A", "east"), std::pair("B", "west"), std::pair("C", "north"),
          std::pair("D", "east"), std::pair("E", "south")}) {
        MemberHint seen = seen_of(name, table.at(name).candidate_tag());
        seen.zone = zone;
        table.see("A", seen);
    }
    table.run({"A", "B", "C"}, 40s);  // both have settled
    table.at("B").set_departing(true);
    table.run({"A", "B", "C"}, 10s);
    CHECK(voters(table, "A") == std::set<Bytes>{"A", "C", "E"});
}

TEST_CASE("a voter that is silent to the leader for replace_after is swapped, if it is gone") {
    Table table;
    table.seat("A").config.replace_after = 20s;
    table.found({"A", "B", "C"});
    table.run({"A"}, 3s);
    join(table, "D");
    table.crash("B");
    table.run({"A", "C", "D"}, 40s);
    CHECK(voters(table, "A").count("B") == 1);  // gossip does not say so
    MemberHint gone = seen_of("B", CandidateTag{});
    gone.alive = false;
    table.see("A", gone);
    table.run({"A", "C", "D"}, 5s);
    CHECK(voters(table, "A") == std::set<Bytes>{"A", "C", "D"});
}

TEST_CASE(
    "leadership goes by itself to where it is wanted, and to the preferred, in its own time") {
    SECTION("wanted elsewhere") {
        Table table = led_by_a();
        table.run({"A", "B", "C"}, 1s);
        table.at("B").set_wants_to_lead(true);
        table.run({"A", "B", "C"}, 5s);
        CHECK(table.leads("B"));
        // The wish of another is heard no sooner than this node may be polite again.
    }
    SECTION("somebody acts here") {
        Table table = led_by_a();
        table.at("B").set_wants_to_lead(true);
        table.give("A", [](Election& election, TimePoint now, Output& out) {
            CHECK(election.hold(now, 1, "job", out));
        });
        for (unsigned i = 0; i < 50; ++i) {
            table.run({"A", "B", "C"}, 100ms);
            table.give("A", [](Election& election, TimePoint now, Output& out) {
                CHECK(election.hold(now, 1, "job", out));
            });
        }
        CHECK(table.leads("A"));
    }
    SECTION("another is preferred") {
        Table table;
        table.seat("B").config.priority = 200;
        table.found({"A", "B", "C"});
        table.run({"A"}, 4s);
        REQUIRE(table.leads("A"));
        table.run({"A", "B", "C"}, 25s);
        CHECK(table.leads("A"));
        table.run({"A", "B", "C"}, 10s);
        CHECK(table.leads("B"));
    }
}

TEST_CASE("who resigns stands back, and another leads") {
    Table table = led_by_a();
    table.give("A", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.resign(now, Resignation{RequestId{9}, no_voter, 10s}, out).empty());
    });
    table.settle();
    CHECK(!table.leads("A"));
    REQUIRE(table.seat("A").done.size() == 1);
    CHECK(table.seat("A").done[0].request == 9);
    CHECK(happened(table, "A", Event::Kind::LeaderLost));
    table.run({"A", "B", "C"}, 3s);
    CHECK((table.leads("B") || table.leads("C")));
}

TEST_CASE("a write that failed ends all voting and leading, and says so") {
    Table table = led_by_a();
    table.seat("A").slow_disk = true;
    CHECK(change(table, 1, Change{{}, no_voter, 0, 5}).empty());
    REQUIRE(table.seat("A").write.has_value());
    CHECK(table.leads("A"));  // a stuck disk does not stop its renewals
    table.run({"A"}, 5s);
    CHECK(table.leads("A"));
    table.end_write("A", /*works=*/false);
    CHECK(!table.leads("A"));
    CHECK(table.at("A").write_failed());
    REQUIRE(!table.seat("A").notices.empty());
    CHECK(table.seat("A").notices[0].level == Notice::Level::Error);
    CHECK(table.seat("A").done[0].error ==
          "leadership was lost: the change may or may not have been made");
    table.run({"A", "B", "C"}, 5s);
    CHECK((table.leads("B") || table.leads("C")));
    CHECK(table.at("A").state().term < table.term("B"));
}

TEST_CASE("a vote leaves only once it is on the disk (I7)") {
    Table table;
    table.found({"A", "B", "C"});
    table.isolate("C");
    table.seat("B").slow_disk = true;
    table.run({"A"}, 1s);
    REQUIRE(table.seat("B").write.has_value());
    CHECK(table.at("A").lease_term() == 0);
    CHECK(table.on_disk("B").voted_for == no_voter);
    table.seat("B").slow_disk = false;
    table.end_write("B");
    CHECK(table.on_disk("B").voted_for == table.at("A").state().id);
    CHECK(table.leads("A"));
}

TEST_CASE("voters say who leads and how many are reachable, and tell when that is lost") {
    Table table = led_by_a();
    table.run({"A", "B", "C"}, 500ms);
    const LeaderStatus own = table.at("A").leader(table.local("A"));
    CHECK(own.leader == Bytes("A"));
    CHECK(own.self);
    CHECK(own.fenced);
    CHECK(own.reachable == 3);
    CHECK(own.lease_ms > 600);
    const LeaderStatus other = table.at("B").leader(table.local("B"));
    CHECK(other.leader == Bytes("A"));
    CHECK(!other.self);
    CHECK(other.term == own.term);
    CHECK(other.age_ms <= 100);
    table.give("A", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.resign(now, {}, out).empty());
    });
    table.settle();
    for (const char* name : {"A", "B", "C"}) {
        const LeaderStatus between = table.at(name).leader(table.local(name));
        INFO(name);
        CHECK(!between.leader);
        CHECK(between.reason == "an election is in progress");
        CHECK(between.reachable == 3);
    }
    table.run({"A"}, 6s);
    REQUIRE(table.leads("A"));
    table.crash("B");
    table.crash("C");
    table.run({"A"}, 5s);
    const LeaderStatus none = table.at("A").leader(table.local("A"));
    CHECK(!none.leader);
    CHECK(none.reason == "1 of 3 voters reachable");
    CHECK(happened(table, "A", Event::Kind::QuorumLost));
    table.start("B");
    table.run({"A", "B"}, 6s);
    CHECK(happened(table, "A", Event::Kind::QuorumRegained));
}

TEST_CASE("two clusters that meet are said aloud, and the one that is reset joins the other") {
    Table table = led_by_a();
    HardState state;
    state.name = "X";
    state.id = VoterId{500};
    state.term = 40;
    state.record = table.at("A").state().record;
    state.record->cluster = ClusterId{88};
    state.record->key = {40, 3};
    state.record->voters = {{"X", VoterId{500}, 100}};
    state.record->target = 1;
    state.longest_promise_ms = 818;
    table.seat("X");
    table.put("X", state);
    table.start("X");
    table.run({"A", "X"}, 3s);
    REQUIRE(table.leads("X"));
    table.seat("Y").config.candidate = false;
    table.start("Y");
    table.meet();
    table.settle();
    const auto asked = [&] {
        table.give("Y", [](Election& election, TimePoint now, Output& out) {
            election.query_leader(now, QueryScope::All, out);
        });
        table.settle();
        return table.at("Y").leader(table.local("Y"));
    };
    CHECK(asked().reason == "conflicting voter sets were found");
    CHECK(asked().conflict.size() == 2);
    const LeaderStatus view = table.at("A").leader(table.local("A"));
    CHECK(view.leader == Bytes("A"));
    REQUIRE(view.conflict.size() == 1);
    CHECK(view.conflict[0].cluster == ClusterId{88});
    CHECK(view.conflict[0].leader == "X");
    CHECK(view.conflict[0].term > 40);
    // X leads: it gives up first.
    table.give("X", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.reset(now, false, out) ==
              "this agent is the leader; use --force to resign and reset");
        CHECK(election.reset(now, true, out).empty());
    });
    table.settle();
    CHECK(table.at("X").state().id != VoterId{500});
    CHECK(!table.at("X").state().record);
    CHECK(table.at("X").state().term_floor >= 40);
    CHECK(table.at("X").ballot().wait_until() == table.local("X") + 818ms);
    table.meet();
    table.run({"A", "X"}, 3s);
    REQUIRE(table.at("X").state().record.has_value());
    CHECK(table.at("X").state().record->cluster == ClusterId{77});
    CHECK(!table.at("X").is_voter());
    // Nobody names the other cluster, and nobody was heard of it for a minute.
    table.run({"A", "X"}, 61s);
    CHECK(table.at("A").leader(table.local("A")).conflict.empty());
    // Who does not vote sees one cluster again, which is not another one than its own.
    const LeaderStatus known = asked();
    CHECK(known.leader == Bytes("A"));
    CHECK(known.conflict.empty());
    table.pass(40s);
    const LeaderStatus later = table.at("Y").leader(table.local("Y"));
    CHECK_FALSE(later.leader);
    REQUIRE(later.last_leader);
    CHECK(later.last_leader->name == "A");
}

TEST_CASE("the cluster that a voter was reset out of takes it back only where no other is seen") {
    Table table = led_by_a();
    const bool met = GENERATE(true, false);
    CAPTURE(met);
    if (met) {
        table.see("B", seen_of("X", CandidateTag{true, VoterId{500}, ClusterId{88}}));
    }
    const VoterId before = table.at("B").state().id;
    table.give("B", [](Election& election, TimePoint now, Output& out) {
        CHECK_FALSE(election.reset(now, false, out).empty());
        CHECK(election.reset(now, true, out).empty());
        CHECK(election.reset(now, true, out).empty());  // once more: it is of no cluster already
    });
    CHECK(table.at("B").state().id != before);
    const bool restarted = GENERATE(false, true);
    if (restarted) {
        table.crash("B");
        table.start("B");
    }
    table.meet();
    if (met) {
        table.see("B", seen_of("X", CandidateTag{true, VoterId{500}, ClusterId{88}}));
    }
    table.run({"A", "B", "C"}, 10s);
    REQUIRE(table.leads("A"));
    CHECK(table.at("B").state().record.has_value() == !met);
    CHECK(table.at("B").is_voter() == !met);
}

TEST_CASE("spares whose voters are gone for good found anew once they are reset") {
    Table table = led_by_a();
    const std::set<std::string> spares{"D", "E", "F"};
    for (const std::string& name : spares) {
        table.seat(name, 3);
        table.start(name);
    }
    table.meet();
    table.run({"A"}, 3s);
    for (const std::string name : {"A", "B", "C"}) {
        MemberHint gone = seen_of(name, table.at(name).candidate_tag());
        gone.alive = false;
        table.crash(name);
        for (const std::string& spare : spares) {
            table.see(spare, gone);
        }
    }
    const auto reset = [&](const std::string& name) {
        table.give(name, [](Election& election, TimePoint now, Output& out) {
            CHECK(election.reset(now, true, out).empty());
        });
        table.meet();
        table.run(spares, 20s);
    };
    reset("D");
    reset("E");
    CHECK(table.at("D").state().record.value_or(Record{}).cluster != ClusterId{77});
    CHECK_FALSE(table.at("D").is_voter());  // F is of the old one yet
    reset("F");
    CHECK(table.leads("D") + table.leads("E") + table.leads("F") == 1);
    REQUIRE(table.at("D").state().record.has_value());
    CHECK(table.at("D").state().record->cluster != ClusterId{77});
    CHECK(voters(table, "D") == std::set<Bytes>{"D", "E", "F"});
}

TEST_CASE("a priority that is configured anew counts, unless nobody could lead then") {
    Table table = led_by_a();
    const auto configure = [&](const std::string& name, std::uint8_t priority) {
        table.crash(name);
        table.seat(name).config.priority = priority;
        table.start(name);
        table.meet();
    };
    const auto priority = [&](const std::string& name) {
        return int{table.at("A").state().record->voter_named(name)->priority};
    };
    configure("B", 0);
    configure("C", 0);
    table.run({"A"}, 6s);
    CHECK(priority("B") == 0);
    CHECK(priority("C") == 0);
    CHECK(table.at("C").state().record->voter_named("B")->priority == 0);
    const MemberHint witness =
        seen_of("A", CandidateTag{true, table.at("A").state().id, ClusterId{77}, 0, 0});
    table.see("A", witness);
    table.run({"A"}, 6s);
    CHECK(priority("A") == 100);
    configure("B", 50);
    table.see("A", witness);
    table.run({"A"}, 6s);
    CHECK(priority("A") == 0);
    CHECK(priority("B") == 50);
}

TEST_CASE("a voter that is to be none any more votes until it is removed") {
    Table table = led_by_a({"A", "B", "C", "D"});
    const auto restart = [&] {
        table.crash("D");
        table.seat("D").config.candidate = false;
        table.start("D");
        table.meet();
        table.run({"A"}, 6s);
    };
    restart();
    CHECK(table.at("D").candidate_tag().candidate);
    CHECK(table.at("A").leader(table.local("A")).reachable == 4);
    CHECK(change(table, 1, Change{{}, table.at("D").state().id, 0, 3}).empty());
    table.run({"A"}, 31s);  // spares are told of it now and then
    REQUIRE(voters(table, "A") == std::set<Bytes>{"A", "B", "C"});
    restart();
    CHECK_FALSE(table.at("D").candidate_tag().candidate);
    // It asks whoever votes now, not those of before.
    table.give("D", [](Election& election, TimePoint now, Output& out) {
        CHECK_FALSE(election.state().record);
        election.query_leader(now, QueryScope::All, out);
    });
    table.settle();
    CHECK(table.at("D").leader(table.local("D")).leader == Bytes("A"));
}

TEST_CASE("a witness knows whether a majority is there, and never stands") {
    Table table;
    table.seat("W").config.priority = 0;
    table.found({"A", "B", "W"});
    table.run({"A"}, 3s);
    REQUIRE(table.leads("A"));
    const Term term = table.term("W");
    table.crash("A");
    table.crash("B");
    table.run({"W"}, 5s);
    CHECK(happened(table, "W", Event::Kind::QuorumLost));
    table.start("A");
    table.run({"W"}, 5s);
    CHECK(happened(table, "W", Event::Kind::QuorumRegained));
    CHECK(table.at("W").leader(table.local("W")).reachable == 2);
    CHECK(table.at("W").leader(table.local("W")).reason == "an election is in progress");
    CHECK(table.term("W") == term);
}

TEST_CASE("witnesses that are left alone say that none of them may lead, and whom they miss") {
    Table table;
    table.seat("W").config.priority = 0;
    table.seat("X").config.priority = 0;
    table.found({"A", "W", "X"});
    table.run({"A"}, 3s);
    table.crash("A");
    table.run({"W", "X"}, 5s);
    const LeaderStatus view = table.at("W").leader(table.local("W"));
    CHECK(view.reason == "2 of 3 voters reachable, and none of them can lead (priority 0)");
    CHECK(view.missing == std::vector<Bytes>{"A"});
}

TEST_CASE("a drained voter leads only if no other does") {
    Table table = led_by_a();
    const bool other = GENERATE(true, false);
    CAPTURE(other);
    table.crash("A");
    table.give("B", [](Election& election, TimePoint, Output&) { election.set_drained(true); });
    table.run(other ? std::set<std::string>{"B", "C"} : std::set<std::string>{"B"}, 5s);
    CHECK(table.leads("C") == other);
    CHECK(table.leads("B") == !other);
}

TEST_CASE("a reset waits for the write that is running, and for who acts by this leadership") {
    Table table = led_by_a();
    const VoterId before = table.at("A").state().id;
    table.give("A", [](Election& election, TimePoint now, Output& out) {
        REQUIRE(election.hold(now, HolderId{1}, "a command", out));
        REQUIRE(election.reset(now, true, out).empty());
        CHECK(election.lease_term() != 0);
        CHECK(election.writing());
    });
    table.seat("A").slow_disk = true;
    table.run({"A"}, 10ms);
    CHECK(table.at("A").state().id == before);
    CHECK_FALSE(table.leads("A"));
    table.give("A", [](Election& election, TimePoint now, Output& out) {
        election.released(now, HolderId{1}, out);
    });
    CHECK(table.at("A").state().id != before);
    CHECK(table.on_disk("A").id == before);
    // It is being stored: once more.
    const VoterId second = table.at("A").state().id;
    table.give("A", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.reset(now, true, out).empty());
    });
    CHECK(table.at("A").state().id == second);
    table.end_write("A");
    CHECK(table.on_disk("A").id == second);
    table.end_write("A");
    CHECK_FALSE(table.at("A").writing());
    CHECK(table.on_disk("A").id == table.at("A").state().id);
    CHECK(table.on_disk("A").id != second);
    CHECK(table.on_disk("A").forsaken == ClusterId{77});
}

TEST_CASE("the bully rule: the highest priority, then the lowest name, of who stays") {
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
