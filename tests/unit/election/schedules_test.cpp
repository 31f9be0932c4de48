// The schedules F1 to F12 (docs/internals/election.md, "Schedules"), run against the real code.
// Each breaks a simpler rule, and comes from analysis, another project's bug or the model.
#include <algorithm>

#include "tests/unit/election/test_cluster.h"

using namespace muster;
using namespace muster::election;
using namespace muster::election::test;

namespace {

// A leads {A, B, C}.
TestCluster led_by_a(Timing timing = standard_timing) {
    TestCluster fixture(timing);
    fixture.bootstrap({"A", "B", "C"});
    fixture.run({"A"}, 3s);
    REQUIRE(fixture.leads("A"));
    return fixture;
}

// Runs until the voter is elected, whether or not its record is accepted.
void elect(TestCluster& fixture, const std::string& name) {
    for (unsigned i = 0; i < 10000 && fixture.at(name).lease_term() == 0; ++i)
        fixture.run({name}, 1ms);
    REQUIRE(fixture.at(name).lease_term() != 0);
}

Key committed(TestCluster& fixture, const std::string& name) {
    return fixture.at(name).lease()->committed;
}

}  // namespace

TEST_CASE("Election: a voter with a replaced disk has a new identity (F1)") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.isolate("C");
    fixture.run({"A"}, 3s);
    REQUIRE(fixture.leads("A"));
    const Term term = fixture.term("A");
    // B's disk is replaced. C has not seen A's term, and reaches B but not A.
    const VoterId former = fixture.at("B").state().id;
    fixture.wipe("B");
    CHECK(fixture.at("B").state().id != former);
    fixture.heal();
    fixture.cut("A", "C");
    fixture.cut("A", "B");
    const std::uint64_t refused = fixture.host("B").refused;
    fixture.run({"C"}, 20s);
    CHECK(!fixture.leads("C"));
    CHECK(fixture.at("C").state().term < term);
    CHECK(fixture.host("B").refused > refused);
    CHECK(fixture.at("B").state().voted_for == no_voter);
}

TEST_CASE("Election: five hosts that expect three voters do not bootstrap two clusters (F2)") {
    TestCluster fixture;
    const std::vector<std::string> names{"n1", "n2", "n3", "n4", "n5"};
    for (const std::string& name : names) {
        fixture.host(name, 3);
        fixture.start(name);
    }
    const auto exchange_tags = [&](const std::vector<std::string>& group) {
        for (const std::string& a : group)
            for (const std::string& b : group)
                fixture.see(a, seen_of(b, fixture.at(b).candidate_tag()));
    };
    // n1 knows {n1, n2, n3}, n3 knows {n3, n4, n5}; n1 reaches n2 alone, and n3 reaches n4 alone:
    // each has two of three.
    const std::set<std::string> all(names.begin(), names.end());
    exchange_tags({"n1", "n2", "n3"});
    fixture.apply_input("n3", [](Election& election, TimePoint now, Output& out) {
        election.remove_member(now, "n1", /*forced_out=*/false, out);
        election.remove_member(now, "n2", /*forced_out=*/false, out);
    });
    exchange_tags({"n4", "n5"});
    for (const char* seen : {"n4", "n5"}) {
        fixture.see("n3", seen_of(seen, fixture.at(seen).candidate_tag()));
        fixture.see(seen, seen_of("n3", fixture.at("n3").candidate_tag()));
    }
    for (const std::string& a : names) {
        for (const std::string& b : names) {
            const bool near = a + b == "n1n2" || a + b == "n3n4";
            if (a < b && !near)
                fixture.cut(a, b);
        }
    }
    fixture.run(all, 5s);
    REQUIRE(fixture.at("n2").state().prepared.has_value());
    REQUIRE(fixture.at("n4").state().prepared.has_value());
    fixture.run(all, 20s);
    std::set<ClusterId> clusters;
    for (const std::string& name : names)
        CHECK(!fixture.at(name).state().record);
    // With full connectivity, one cluster forms.
    TestCluster again;
    for (const std::string& name : names) {
        again.host(name, 3);
        again.start(name);
    }
    again.exchange_tags();
    again.run(all, 60s);
    for (const char* name : {"n1", "n2", "n3"}) {
        REQUIRE(again.at(name).state().record.has_value());
        clusters.insert(again.at(name).state().record->cluster);
    }
    CHECK(clusters.size() == 1);
    CHECK(!again.at("n5").is_voter());
}

TEST_CASE("Election: a majority of only the new set does not commit a change (F3)") {
    TestCluster fixture = led_by_a();
    fixture.host("D");
    fixture.start("D");
    fixture.exchange_tags();
    fixture.run({"A"}, 3s);
    const Key before = committed(fixture, "A");
    const VoterId b = fixture.at("B").state().id;
    const Voter d{"D", fixture.at("D").state().id, 100};
    fixture.withhold("AppendResponse");
    fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
        CHECK(election.change(now, 1, Change{d, b}, out));
    });
    fixture.run({"A"}, 110ms);
    // B and C are cut off just then. {A, D} is a majority of {A, C, D}, but not of {A, B, C}.
    for (const char* answers : {"B", "C", "D"}) {
        if (BytesView(answers) == "D") {
            for (const char* other : {"B", "C"}) {
                fixture.cut("A", other);
                fixture.cut("D", other);
            }
            fixture.stop_withholding();
        }
        const std::vector<SentMessage> kept = fixture.withheld;
        for (const SentMessage& mail : kept)
            if (mail.from == answers)
                fixture.deliver(mail);
    }
    fixture.run({"A"}, 50ms);
    REQUIRE(fixture.at("A").state().record->in_flight());
    CHECK(fixture.on_disk("D").key() == fixture.at("A").state().key());
    CHECK(committed(fixture, "A") == before);
    fixture.run({"A", "B", "C"}, 5s);
    CHECK(!fixture.leads("A"));
    CHECK((fixture.leads("B") || fixture.leads("C")));
    CHECK(!fixture.leads("D"));
}

TEST_CASE("Election: a change does not begin while another is in flight (F3)") {
    TestCluster fixture = led_by_a();
    for (const char* spare : {"D", "E"}) {
        fixture.host(spare);
        fixture.start(spare);
    }
    fixture.exchange_tags();
    fixture.run({"A"}, 3s);
    const auto swap = [&](RequestId request, const std::string& joins, const std::string& leaves) {
        const Voter voter{joins, fixture.at(joins).state().id, 100};
        fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
            CHECK(election.change(now, request, Change{voter, fixture.at(leaves).state().id}, out));
        });
        fixture.settle();
    };
    // Deliver responses to A one at a time until it reports the change complete.
    fixture.withhold("AppendResponse");
    swap(1, "D", "B");
    for (unsigned i = 0; i < 10000 && fixture.host("A").done.empty(); ++i) {
        if (fixture.withheld.empty()) {
            fixture.run({"A"}, 1ms);
        } else {
            const SentMessage answer = fixture.withheld.front();
            fixture.withheld.erase(fixture.withheld.begin());
            fixture.deliver(answer);
        }
    }
    REQUIRE(fixture.host("A").done.size() == 1);
    CHECK(!fixture.at("A").state().record->in_flight());
    // A change that is requested immediately afterwards has to wait.
    swap(2, "E", "C");
    fixture.stop_withholding();
    fixture.run({"A"}, 5s);
    CHECK(fixture.at("A").state().record->voter_named("C") != nullptr);
    CHECK(fixture.at("A").state().record->voter_named("E") == nullptr);
}

TEST_CASE("Election: a majority of only the new set elects no leader (F3, I1)") {
    TestCluster fixture = led_by_a();
    fixture.host("D");
    fixture.start("D");
    fixture.exchange_tags();
    fixture.run({"A"}, 3s);
    // A replaces B with D, and only D receives the record.
    const Voter d{"D", fixture.at("D").state().id, 100};
    fixture.withhold("Append");
    fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
        CHECK(election.change(now, 1, Change{d, fixture.at("B").state().id}, out));
    });
    for (unsigned i = 0; i < 1000 && !fixture.on_disk("D").record->in_flight(); ++i) {
        fixture.run({"A"}, 1ms);
        for (const SentMessage& append : std::exchange(fixture.withheld, {}))
            if (append.to == "D" || !fixture.at("A").state().record->in_flight())
                fixture.deliver(append);
    }
    REQUIRE(fixture.on_disk("D").record->in_flight());
    fixture.stop_withholding();
    for (const char* other : {"B", "C"}) {
        fixture.cut("A", other);
        fixture.cut("D", other);
    }
    fixture.crash("A");
    fixture.start("A");
    // A and D are a majority of {A, C, D}, but B and C are the majority of {A, B, C}.
    for (unsigned i = 0; i < 5000; ++i) {
        fixture.run({"D"}, 1ms);
        CHECK(fixture.at("D").lease_term() == 0);
    }
    fixture.run({"C"}, 5s);
    CHECK(fixture.leads("C"));
}

TEST_CASE("Election: a record of an older term is never committed by counting replicas (F4)") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.withhold("Append");
    // A wins with B's vote and stores its record only locally. C then does the same.
    elect(fixture, "A");
    REQUIRE(fixture.at("A").lease_term() == 2);
    fixture.crash("A");
    elect(fixture, "C");
    REQUIRE(fixture.at("C").lease_term() == 3);
    fixture.crash("C");
    fixture.start("A");
    CHECK(fixture.at("A").state().key() == Key{2, 2});
    elect(fixture, "A");
    REQUIRE(fixture.at("A").lease_term() >= 4);
    const Term third = fixture.at("A").lease_term();
    // A sends a record of its own term, and only that record can be committed.
    CHECK(fixture.at("A").state().key() == Key{third, 3});
    const auto last = std::ranges::find_last_if(fixture.withheld, [](const SentMessage& mail) {
        return mail.from == "A" && mail.to == "B";
    });
    REQUIRE(!last.empty());
    fixture.deliver(SentMessage(last.front()));
    CHECK(committed(fixture, "A").term == third);
    // A dies; C's record of term 3 is behind B's, and C is not elected with it.
    fixture.crash("A");
    fixture.start("C");
    CHECK(fixture.at("C").state().key().term == 3);
    fixture.run({"C"}, 8s);
    CHECK(fixture.at("C").state().key() >= Key{third, 3});
}

TEST_CASE("Election: acknowledgements of an old record do not count towards a majority (F4)") {
    Record record;
    record.key = {3, 7};
    record.voters = {{"A", VoterId{1}, 1}, {"B", VoterId{2}, 1}, {"C", VoterId{3}, 1}};
    LeaderLease tenure(4, TimePoint{});
    tenure.begin_round(TimePoint{} + 1s, record);
    tenure.on_sent(VoterId{2}, TimePoint{} + 1s);
    AppendResponse answer;
    answer.seq = 1;
    answer.key = record.key;
    answer.promised = true;
    tenure.on_response(TimePoint{} + 1s, VoterId{2}, answer);
    CHECK(!tenure.accepted(record, VoterId{1}, record.key));
}

TEST_CASE("Election: a delayed vote request elects no candidate with an older record (F4)") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.cut("A", "C");
    // B grants C's pre-vote, and C's vote request is then delayed.
    fixture.withhold("Vote");
    for (unsigned i = 0; i < 20000 && fixture.term("C") < 4; ++i)
        fixture.run({"C"}, 1ms);
    REQUIRE(fixture.term("C") == 4);
    REQUIRE(!fixture.withheld.empty());
    const SentMessage late =
        std::ranges::find_last_if(fixture.withheld, [](const SentMessage& mail) {
            return mail.to == "B";
        }).front();
    REQUIRE(late.message().header.term == 4);
    fixture.stop_withholding();
    // A wins a lower term with B's vote, commits its record and crashes.
    elect(fixture, "A");
    fixture.run({"A"}, 1s);
    REQUIRE(fixture.leads("A"));
    const Key theirs = committed(fixture, "A");
    REQUIRE(theirs.term < 4);
    fixture.crash("A");
    fixture.pass(2s);
    REQUIRE(fixture.at("B").ballot().promise().until <= fixture.local("B"));
    fixture.deliver(late);
    CHECK(fixture.at("B").state().voted_for != fixture.at("C").state().id);
    CHECK(fixture.at("C").lease_term() == 0);
    // C can be elected once it has the missing record.
    fixture.run({"C"}, 8s);
    CHECK(fixture.leads("C"));
    CHECK(fixture.at("C").state().key() > theirs);
}

TEST_CASE("Election: a record that a majority has superseded elects no leader (F5)") {
    TestCluster fixture;
    fixture.bootstrap({"S1", "S2", "S3", "S4"});
    fixture.run({"S1"}, 3s);
    REQUIRE(fixture.leads("S1"));
    fixture.host("S5");
    fixture.start("S5");
    fixture.exchange_tags();
    fixture.run({"S1"}, 3s);
    // S1 adds S5, and only S5 receives the record.
    for (const char* other : {"S2", "S3", "S4"}) {
        fixture.cut("S1", other);
        fixture.cut("S5", other);
    }
    const Voter s5{"S5", fixture.at("S5").state().id, 100};
    fixture.apply_input("S1", [&](Election& election, TimePoint now, Output& out) {
        (void)election.change(now, 1, Change{s5}, out);
    });
    fixture.run({"S1", "S2"}, 5s);
    REQUIRE(fixture.leads("S2"));
    CHECK(!fixture.leads("S1"));
    const Key theirs = committed(fixture, "S2");
    CHECK(theirs.term == fixture.at("S2").lease_term());
    // S1 comes back with S5 and S4: more than half of {S1..S5}, but S4 has what S2 has committed.
    fixture.crash("S2");
    fixture.crash("S3");
    fixture.heal();
    fixture.run({"S1", "S5", "S4"}, 20s);
    for (const char* name : {"S1", "S4", "S5"})
        if (fixture.leads(name))
            CHECK(fixture.at(name).state().key() > theirs);
    CHECK(fixture.at("S4").state().key() >= theirs);
}

TEST_CASE("Election: a returning candidate does not raise a promised voter's term (F6)") {
    TestCluster fixture = led_by_a();
    const Term term = fixture.term("A");
    // C's vote request for a much higher term reaches B, which has just promised A.
    Message vote;
    vote.header = {fixture.at("C").state().record->cluster, fixture.at("C").state().id, "C",
                   fixture.at("B").state().id, term + 40};
    vote.body = Vote{{term + 39, 9}, 0};
    fixture.deliver({"C", "B", encode(vote)});
    CHECK(fixture.term("B") == term);
    vote.header.to = fixture.at("A").state().id;
    fixture.deliver({"C", "A", encode(vote)});
    CHECK(fixture.leads("A"));
    fixture.run({"A", "B"}, 10s);
    CHECK(fixture.leads("A"));
    CHECK(fixture.term("A") == term);
}

TEST_CASE("Election: a voter that returns from a partition disrupts no leader (F6, I6)") {
    TestCluster fixture = led_by_a();
    const Term term = fixture.term("A");
    fixture.isolate("C");
    fixture.run({"A", "B", "C"}, 30s);
    fixture.heal();
    fixture.run({"A", "B", "C"}, 10s);
    CHECK(fixture.leads("A"));
    for (const char* name : {"A", "B", "C"})
        CHECK(fixture.term(name) == term);
}

TEST_CASE("Election: a leader keeps its own promise in a later term and after a restart (F7)") {
    const bool restarts = GENERATE(false, true);
    TestCluster fixture;
    fixture.bootstrap({"A"});
    fixture.run({"A"}, 2s);
    REQUIRE(fixture.leads("A"));
    std::uint32_t lease = 0;
    fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
        lease = *election.hold(now, 1, "job", out);
    });
    const Duration told = fixture.now();
    if (restarts) {
        fixture.crash("A");
        fixture.start("A");
    } else {
        fixture.pass(810ms);  // the lease expires while its timers are stopped
    }
    while (!fixture.leads("A"))
        fixture.run({"A"}, 1ms);
    CHECK(fixture.now() >= told + std::chrono::milliseconds(lease));
    CHECK(fixture.term("A") == 3);
}

TEST_CASE("Election: a promise outlasts the lease on any two clocks within the bound (F8)") {
    const auto lease = GENERATE(values<std::uint32_t>({8, 150, 799, 800, 801, 5000, 60000}));
    const auto ppm = GENERATE(values<std::uint32_t>({0, 1, 100, 10000, 200000}));
    CAPTURE(lease, ppm);
    // True time: the leader's clock is slow, the voter's is fast.
    const double longest_lease = lease / (1 - ppm / 1e6);
    const double shortest_promise = promise_ms(lease, ppm) / (1 + ppm / 1e6);
    CHECK(shortest_promise > longest_lease);
    // Allowing for only one clock's drift is too short, unless rounding hides it.
    if (lease >= 800 && ppm >= 10000)
        CHECK(lease * (1 + ppm / 1e6) / (1 + ppm / 1e6) < longest_lease);
}

TEST_CASE("Election: leases do not overlap at the limits of the drift bound (F9)") {
    const auto drift = GENERATE(values<std::uint32_t>({10000, 200000}));
    TestCluster fixture({800, 20, drift});
    const auto rho = static_cast<std::int64_t>(drift);
    fixture.host("A").ppm = -rho;  // the leader's lease expires late
    fixture.host("B").ppm = rho;   // the voters' promises expire early
    fixture.host("C").ppm = rho;
    fixture.bootstrap({"A", "B", "C"});
    fixture.run({"A"}, 5s);
    REQUIRE(fixture.leads("A"));
    fixture.isolate("A");
    for (unsigned i = 0; i < 3000; ++i) {
        fixture.run({"A", "B", "C"}, 1ms);
        CHECK_FALSE((fixture.leads("A") && (fixture.leads("B") || fixture.leads("C"))));
    }
    CHECK((fixture.leads("B") || fixture.leads("C")));
}

TEST_CASE("Election: a promise counts from when the message was read (F10)") {
    TestCluster fixture = led_by_a();
    fixture.withhold("Append");
    fixture.run({"A"}, 150ms);
    REQUIRE(!fixture.withheld.empty());
    // The message waits in B's socket for 300 ms. B reads the clock after the message.
    const SentMessage late = *std::ranges::find_if(
        fixture.withheld, [](const SentMessage& mail) { return mail.to == "B"; });
    fixture.pass(300ms);
    fixture.deliver(late);
    CHECK(fixture.at("B").ballot().promise().until == fixture.local("B") + 818ms);
}

TEST_CASE("Election: a lease counts from the request, however late the responses are (F10)") {
    TestCluster fixture = led_by_a();
    fixture.withhold("AppendResponse");
    fixture.run({"A"}, 150ms);
    REQUIRE(!fixture.withheld.empty());
    // The responses take 500 ms to reach A, which is isolated from now on.
    const TimePoint asked = fixture.local("A");
    fixture.isolate("A");
    fixture.pass(500ms);
    const std::vector<SentMessage> answers = fixture.withheld;
    fixture.stop_withholding();
    for (const SentMessage& answer : answers)
        fixture.deliver(answer);
    CHECK(fixture.leads("A"));
    CHECK(fixture.at("A").lease_end() <= asked + 800ms);
    for (unsigned i = 0; i < 3000; ++i) {
        fixture.run({"A", "B", "C"}, 1ms);
        CHECK_FALSE((fixture.leads("A") && (fixture.leads("B") || fixture.leads("C"))));
    }
    CHECK((fixture.leads("B") || fixture.leads("C")));
}

TEST_CASE("Election: a restarted voter keeps its promise despite a new configuration (F11)") {
    TestCluster fixture({10000, 300, 10000});
    fixture.bootstrap({"A", "B", "C"});
    fixture.run({"A"}, 30s);
    REQUIRE(fixture.leads("A"));
    fixture.crash("B");
    fixture.host("B").config.timing = fast_timing;
    fixture.start("B");
    const auto promise = std::chrono::milliseconds(promise_ms(10000, 10000));
    CHECK(fixture.at("B").ballot().wait_until() == fixture.local("B") + promise);
}

TEST_CASE("Election: a voter with a stale record promises for the requested duration (F11)") {
    TestCluster fixture = led_by_a();
    Message append;
    append.header = {ClusterId{77}, fixture.at("A").state().id, "A", fixture.at("B").state().id,
                     fixture.term("A")};
    Append body;
    body.seq = 900;
    body.promise_ms = 10203;
    body.key = {fixture.term("A"), 99};
    append.body = body;
    fixture.deliver({"A", "B", encode(append)});
    CHECK(fixture.at("B").ballot().promise().until == fixture.local("B") + 10203ms);
    CHECK(fixture.on_disk("B").longest_promise_ms == 10203);
}

TEST_CASE("Election: an expired lease is not renewed in the same term (F12)") {
    TestCluster fixture = led_by_a();
    const Term term = fixture.term("A");
    fixture.withhold("AppendResponse");
    fixture.run({"A"}, 700ms);
    REQUIRE(fixture.leads("A"));
    std::vector<SentMessage> answers = fixture.withheld;
    REQUIRE(!answers.empty());
    // A gets no input while its lease expires. The responses arrive afterwards.
    fixture.pass(400ms);
    CHECK(!fixture.leads("A"));
    for (const SentMessage& answer : answers) {
        fixture.deliver(answer);
        CHECK(!fixture.leads("A"));
    }
    CHECK(fixture.at("A").lease_term() != term);
}
