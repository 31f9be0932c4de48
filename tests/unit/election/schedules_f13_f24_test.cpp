// The schedules F13 to F24, each of which breaks a simpler rule. They cover resignation, voter
// changes, leader lookup, disks and recovery. The last tests cover replayed and forged messages.
// The schedules are described in docs/internals/election.md.
#include <algorithm>

#include "agent/core/election/once.h"
#include "swim/base/hash.h"
#include "tests/unit/election/test_cluster.h"

using namespace muster;
using namespace muster::election;
using namespace muster::election::test;

namespace {

// Hashes a --once key as the node does before it calls the election.
std::uint64_t once_hash(BytesView key) {
    return xxh3_64(key);
}

TestCluster led_by_a() {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.run({"A"}, 3s);
    REQUIRE(fixture.leads("A"));
    return fixture;
}

void give_up(TestCluster& fixture, const std::string& name, VoterId target = no_voter) {
    fixture.apply_input(name, [&](Election& election, TimePoint now, Output& out) {
        Resignation departure;
        departure.target = target;
        CHECK(election.resign(now, departure, out));
    });
    fixture.settle();
}

}  // namespace

TEST_CASE("Election: a transfer waits for the holders of the old leader's lease (F13)") {
    const bool says_so = GENERATE(true, false);
    TestCluster fixture = led_by_a();
    std::uint32_t lease = 0;
    fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
        lease = *election.hold(now, 7, "job", out);
    });
    REQUIRE(lease > 600);
    const Duration told = fixture.now();
    give_up(fixture, "A", fixture.at("B").state().id);
    CHECK(!fixture.leads("A"));
    CHECK(fixture.host("A").to_release == std::vector<HolderId>{7});
    fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
        CHECK(!election.hold(now, 8, "other", out));
    });
    fixture.run({"A", "B", "C"}, 200ms);
    CHECK(!fixture.leads("B"));
    if (says_so) {
        fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
            election.released(now, 7, out);
        });
        fixture.settle();
        CHECK(fixture.leads("B"));
        CHECK(fixture.now() < told + 300ms);
    } else {
        while (!fixture.leads("B"))
            fixture.run({"A", "B"}, 1ms);
        CHECK(fixture.now() >= told + std::chrono::milliseconds(lease));
    }
}

TEST_CASE("Election: a transfer without a holder completes immediately") {
    TestCluster fixture = led_by_a();
    const Term term = fixture.term("A");
    give_up(fixture, "A", fixture.at("C").state().id);
    CHECK(fixture.leads("C"));
    CHECK(fixture.term("C") == term + 1);
}

TEST_CASE("Election: a duplicate TransferNow in a later term is ignored (F14)") {
    TestCluster fixture = led_by_a();
    fixture.withhold("TransferNow");
    give_up(fixture, "A", fixture.at("B").state().id);
    REQUIRE(fixture.withheld.size() == 1);
    const SentMessage transfer = fixture.withheld.front();
    fixture.deliver(transfer);
    REQUIRE(fixture.leads("B"));
    const Term term = fixture.term("B");
    fixture.deliver(transfer);
    CHECK(fixture.leads("B"));
    // B is isolated, C becomes leader, and the duplicate arrives again.
    fixture.isolate("B");
    fixture.run({"C", "A"}, 12s);
    fixture.heal();
    const Term now = std::max(fixture.term("A"), fixture.term("C"));
    REQUIRE(now > term);
    fixture.run({"A", "B", "C"}, 1s);
    fixture.deliver(transfer);
    CHECK(fixture.term("B") == now);
}

TEST_CASE("Election: an Append that arrives after the Release renews no promise (F14)") {
    TestCluster fixture = led_by_a();
    fixture.withhold("Append");
    fixture.run({"A"}, 150ms);
    const SentMessage append = *std::ranges::find_if(
        fixture.withheld, [](const SentMessage& mail) { return mail.to == "B"; });
    give_up(fixture, "A");
    CHECK(fixture.at("B").ballot().promise().until <= fixture.local("B"));
    fixture.withhold("AppendResponse");
    fixture.withheld.clear();
    fixture.deliver(append);
    CHECK(fixture.at("B").ballot().promise().until <= fixture.local("B"));
    REQUIRE(fixture.withheld.size() == 1);
    CHECK(!std::get<AppendResponse>(fixture.withheld[0].message().body).promised);
}

TEST_CASE("Election: a healthy voter is not replaced when gossip reports it failed (F15)") {
    TestCluster fixture;
    for (const char* name : {"A", "B", "C", "D"}) {
        fixture.host(name).config.replace_after = 1s;
        fixture.host(name).config.settle = 1s;
    }
    fixture.bootstrap({"A", "B", "C"});
    fixture.start("D");
    fixture.run({"A"}, 3s);
    REQUIRE(fixture.leads("A"));
    fixture.exchange_tags();
    for (const char* name : {"B", "C"}) {
        MemberHint failed = seen_of(name, fixture.at(name).candidate_tag());
        failed.alive = false;
        fixture.see("A", failed);
    }
    fixture.run({"A", "B", "C", "D"}, 60s);
    REQUIRE(fixture.leads("A"));
    const Record& record = *fixture.at("A").state().record;
    CHECK(record.voters.size() == 3);
    for (const char* name : {"A", "B", "C"})
        CHECK(record.voter_named(name) != nullptr);
    // D does replace B once the leader itself gets no response from B.
    fixture.crash("B");
    fixture.run({"A", "C", "D"}, 20s);
    CHECK(fixture.at("A").state().record->voter_named("D") != nullptr);
}

TEST_CASE("Election: voters that leave never shrink the voter set (F16)") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C", "D", "E"});
    fixture.run({"A"}, 3s);
    fixture.exchange_tags();
    for (const char* name : {"B", "C"}) {
        fixture.at(name).set_departing(true);
        fixture.run({"A", "B", "C", "D", "E"}, 5s);
        fixture.crash(name);
    }
    fixture.run({"A", "D", "E"}, 60s);
    REQUIRE(fixture.leads("A"));
    CHECK(fixture.at("A").state().record->voters.size() == 5);
    CHECK(!fixture.at("A").state().record->in_flight());
}

TEST_CASE("Election: a non-voter trusts only the voters that it queried (F17)") {
    TestCluster fixture = led_by_a();
    TestVoter& host = fixture.host("X");
    host.config.candidate = false;
    fixture.start("X");
    fixture.exchange_tags();
    Message forged;
    forged.header = {ClusterId{77}, VoterId{666}, "B", fixture.at("X").state().id, 99};
    LeaderResponse answer;
    answer.leader = VoterId{666};
    answer.leader_term = 99;
    answer.leader_name = "evil";
    forged.body = answer;
    fixture.deliver({"B", "X", encode(forged)});
    CHECK(!fixture.at("X").leader(fixture.local("X")).leader);
    fixture.apply_input("X", [](Election& election, TimePoint now, Output& out) {
        election.query_leader(now, QueryScope::Three, out);
    });
    fixture.settle();
    const LeaderStatus view = fixture.at("X").leader(fixture.local("X"));
    REQUIRE(view.leader.has_value());
    CHECK(*view.leader == "A");
    CHECK(view.term == fixture.term("A"));
    // With no voter to query, it returns the last known leader and marks it stale.
    fixture.pass(40s);
    const LeaderStatus later = fixture.at("X").leader(fixture.local("X"));
    CHECK(!later.leader);
    CHECK(later.reason == "no voter responds; last known leader A, term " +
                              std::to_string(fixture.term("A")) + ", 40 s ago");
}

TEST_CASE("Election: only a leader with a valid lease confirms a token as current (F18)") {
    TestCluster fixture = led_by_a();
    const Term term = fixture.term("A");
    const auto check = [&](const std::string& name, Term token) {
        return fixture.at(name).check_token(fixture.local(name), token);
    };
    CHECK(check("A", term) == TokenVerdict::Newest);
    CHECK(check("A", term - 1) == TokenVerdict::Old);
    CHECK(check("B", term) == TokenVerdict::Unknown);
    fixture.run({"A"}, 200ms);
    CHECK(check("B", term - 1) == TokenVerdict::Old);
    // A's lease has expired, but A has not noticed yet.
    fixture.pass(900ms);
    CHECK(check("A", term) == TokenVerdict::Unknown);
    // A term that was raised without a leader proves nothing.
    fixture.isolate("A");
    fixture.withhold("VoteResponse");
    fixture.run({"B"}, 2s);
    REQUIRE(fixture.term("C") > term);
    CHECK(check("C", term) == TokenVerdict::Unknown);
}

TEST_CASE("Election: leadership is confirmed by the leader, not by a follower (F18)") {
    TestCluster fixture = led_by_a();
    fixture.run({"A"}, 200ms);
    const auto ask = [&] {
        std::uint64_t question = 0;
        fixture.apply_input("C", [&](Election& election, TimePoint now, Output& out) {
            question = election.query_leader(now, QueryScope::All, out);
        });
        fixture.settle();
        return question;
    };
    fixture.cut("A", "C");
    const std::uint64_t first = ask();  // B reports A as the leader
    CHECK(fixture.at("C").confirmed().query_seq < first);
    fixture.heal();
    const std::uint64_t second = ask();
    CHECK(fixture.at("C").confirmed().query_seq == second);
    CHECK(fixture.at("C").confirmed().term == fixture.term("A"));
}

TEST_CASE("Election: the only candidate with a majority learns the record it lacks (F19)") {
    TestCluster fixture = led_by_a();
    // A's next record reaches B only; then A is gone, and B reaches C one way at most.
    fixture.cut("A", "C");
    fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.change(now, 1, Change{{}, no_voter, 0, 5}, out));
    });
    fixture.run({"A"}, 300ms);
    REQUIRE(fixture.at("B").state().key() > fixture.at("C").state().key());
    fixture.crash("A");
    fixture.run({"C"}, 8s);  // B never campaigns
    CHECK(fixture.leads("C"));
    CHECK(fixture.at("C").state().record->target == 5);
}

TEST_CASE("Election: a cluster with any voters has only elected leaders (F20)") {
    TestCluster fixture;
    TestVoter& host = fixture.host("X");
    host.config.candidate = false;
    fixture.start("X");
    fixture.see("X", seen_of("X", CandidateTag{}));
    fixture.see("X", seen_of("Y", CandidateTag{}));
    CHECK(fixture.at("X").mode() == Mode::View);
    const LeaderStatus view = fixture.at("X").leader(fixture.local("X"));
    CHECK(view.leader == Bytes("X"));
    CHECK(!view.fenced);
    CHECK(!view.term);
    MemberHint failed = seen_of("V", CandidateTag{true, VoterId{5}, ClusterId{9}, 3, 100});
    failed.alive = false;
    fixture.see("X", failed);
    CHECK(fixture.at("X").mode() == Mode::Quorum);
    CHECK(!fixture.at("X").leader(fixture.local("X")).leader);
}

TEST_CASE("Election: a holder's time counts from its request and is at most one lease (F21)") {
    TestCluster fixture = led_by_a();
    fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
        const auto lease = election.hold(now, 1, "job", out);
        REQUIRE(lease.has_value());
        CHECK(now + std::chrono::milliseconds(*lease) <= election.lease_end());
        CHECK(now + std::chrono::milliseconds(*lease + 1) > election.lease_end());
        // A name has one holder until that holder releases it.
        CHECK(!election.hold(now, 2, "job", out));
        CHECK(election.hold(now, 2, "another", out));
        election.released(now, 1, out);
        CHECK(election.hold(now, 3, "job", out));
    });
}

TEST_CASE("Election: the successor of a vanished holder gets a different token (F12)") {
    TestCluster fixture = led_by_a();
    const Term before = fixture.term("A");
    const bool another_stays = GENERATE(false, true);
    const auto hold = [&](HolderId holder, const char* name) {
        bool held = false;
        fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
            held = election.hold(now, holder, name, out).has_value();
        });
        return held;
    };
    REQUIRE(hold(1, "job"));
    if (another_stays) {
        // The name stays unavailable while this leadership has other holders, which keep running.
        for (int i = 0; i < 30; ++i) {
            REQUIRE(hold(2, "another"));
            fixture.run({"A", "B", "C"}, 100ms);
            CHECK_FALSE(hold(3, "job"));
        }
        REQUIRE(fixture.term("A") == before);
        fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
            election.released(now, 2, out);
        });
    }
    fixture.run({"A"}, 6s);
    REQUIRE(fixture.leads("A"));
    CHECK(fixture.term("A") > before);
    CHECK(hold(3, "job"));
}

TEST_CASE("Election: one corrupt slot loses no acknowledged state (F22)") {
    HardState state;
    state.name = "A";
    state.id = VoterId{1};
    state.term = 5;
    HardState voted = state;
    voted.voted_for = VoterId{2};
    const Bytes before = encode_slot(state, 1);
    const Bytes after = encode_slot(voted, 2);
    Bytes rotten = after;
    rotten[200] = static_cast<char>(rotten[200] ^ 1);
    // An acknowledged state is in both slots, so either may be corrupted.
    CHECK(choose_slot(after, rotten, "A").slot->state == voted);
    CHECK(choose_slot(rotten, after, "A").slot->state == voted);
    // An unacknowledged write tore the first slot or never reached the second.
    CHECK(choose_slot(rotten, before, "A").slot->state == state);
    const LoadedState found = choose_slot(after, before, "A");
    CHECK(found.slot->state == voted);
    CHECK(!found.in_both_slots);
    CHECK(found.stale_slot == 1);
    // A state found in only one slot is not relied on until it is rewritten to both.
    Config config;
    config.name = "A";
    config.candidate = true;
    Election election(config, found, TimePoint{}, Random(1));
    Output out;
    election.start(TimePoint{}, out);
    REQUIRE(out.write.has_value());
    CHECK(out.write->first == 1);
    CHECK(decode_slot(out.write->slot)->state == voted);
    // If both slots are corrupt, the voter gets a new identity and reports it.
    const LoadedState lost = choose_slot(rotten, rotten, "A");
    CHECK(!lost.slot);
    CHECK(lost.problem.contains("new voter id"));
    CHECK(!choose_slot(after, after, "B").slot);
    CHECK(choose_slot(Bytes(slot_size, '\0'), "", "A").problem.empty());
}

TEST_CASE("Election: a recovered cluster starts far above any term of the old one (F23)") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C", "D", "E"});
    fixture.run({"C"}, 3s);
    REQUIRE(fixture.leads("C"));
    const Term old_term = fixture.term("C");
    for (const char* left : {"A", "B"})
        for (const char* right : {"C", "D", "E"})
            fixture.cut(left, right);
    fixture.run({"A", "B", "C"}, 10s);
    REQUIRE(fixture.leads("C"));
    CHECK(!fixture.leads("A"));
    const VoterId former = fixture.at("A").state().id;
    fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.recover(now, {"A", "B"}, out));
    });
    fixture.run({"A", "B", "C"}, 10s);
    REQUIRE(fixture.at("B").state().record->voters.size() == 2);
    CHECK(fixture.at("A").state().id != former);
    CHECK(fixture.at("A").state().record->cluster == ClusterId{77});
    const std::string leader = fixture.leads("A") ? "A" : "B";
    REQUIRE(fixture.leads(leader));
    CHECK(fixture.term(leader) >= old_term + Bootstrap::recovery_step);
    // The old side addresses voter IDs that no longer exist.
    fixture.heal();
    const std::uint64_t refused = fixture.host("A").refused;
    fixture.run({"A", "B", "C", "D", "E"}, 5s);
    CHECK(fixture.host("A").refused > refused);
    CHECK(fixture.leads(leader));
}

TEST_CASE("Election: late votes from the old set do not elect a recovery coordinator (F23)") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C", "D", "E"});
    fixture.run({"C"}, 3s);
    REQUIRE(fixture.leads("C"));
    for (const char* left : {"A", "B"})
        for (const char* right : {"C", "D", "E"})
            fixture.cut(left, right);
    fixture.run({"A", "B"}, 6s);
    // D and E are paused, with A's latest request in their sockets.
    fixture.heal();
    fixture.withhold("PreVote");
    while (fixture.withheld.empty())
        fixture.run({"A"}, 1ms);
    fixture.stop_withholding();
    fixture.withhold("BootstrapPrepareResponse");  // the first is lost
    fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
        REQUIRE(election.recover(now, {"A", "B"}, out));
    });
    fixture.settle();
    fixture.crash("C");
    const std::vector<SentMessage> late = fixture.withheld;
    for (const SentMessage& mail : late)
        if (mail.to == "D" || mail.to == "E")
            fixture.deliver(mail);
    fixture.run({"A"}, 20ms);
    REQUIRE(fixture.at("A").state().prepared.has_value());
    CHECK_FALSE(fixture.leads("A"));
}

TEST_CASE("Election: a voter in contact with a leader refuses a recovery (F23)") {
    TestCluster fixture = led_by_a();
    fixture.apply_input("B", [](Election& election, TimePoint now, Output& out) {
        CHECK(!election.recover(now, {"B", "C"}, out));
    });
    CHECK(!fixture.at("B").state().prepared);
}

TEST_CASE("Election: a full --once table rejects keys, and one clock step frees none (F24)") {
    std::vector<OnceKey> keys;
    for (std::uint64_t i = 0; i < max_once; ++i)
        CHECK(add_once_key({i, 1000}, 500, keys));
    CHECK(add_once_key({3, 1000}, 500, keys).error().code == ErrorCode::KeyUsed);
    CHECK(add_once_key({99, 1000}, 500, keys).error().code == ErrorCode::Other);
    CHECK(keys.size() == max_once);
    CHECK(add_once_key({99, 1000}, 1001, keys));
    CHECK(keys.size() == 1);
    // One of three clocks is a day ahead, one is silent.
    CHECK(majority_wall({90000, 100}, 3) == 100);
    CHECK(majority_wall({90000}, 3) == 0);
    CHECK(majority_wall({90000, 100, 101}, 3) == 101);
    CHECK(median_wall({90000, 100, 101}) == 101);
    CHECK(median_wall({0, 100, 101}) == 100);
    CHECK(median_wall({0, 100}) == 100);
    CHECK(median_wall({100}) == 100);
}

TEST_CASE("Election: a key survives the wrong clock of a newly booted leader (F24)") {
    // Two of five voters are down, so the majority's clock is the earliest of the other three.
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C", "D", "E"});
    fixture.crash("D");
    fixture.crash("E");
    const auto set_walls = [&](std::uint64_t of_a) {
        for (const char* name : {"A", "B", "C"}) {
            fixture.apply_input(name, [&](Election& election, TimePoint, Output&) {
                election.set_wall_clock(std::string(name) == "A" ? of_a : 1'700'000'000);
            });
        }
        fixture.run({"A"}, 2s);
    };
    const auto use = [&](std::uint64_t wall) {
        fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
            CHECK(election.use_once(now, 1, {once_hash("migrate"), wall + 86400}, out));
        });
        fixture.settle();
        return fixture.host("A").done.back().error;
    };
    set_walls(10);
    REQUIRE(fixture.leads("A"));
    CHECK(use(10).empty());
    set_walls(1'700'000'000);
    CHECK(use(1'700'000'000) == "this key was already used");
}

TEST_CASE("Election: a key is committed before its command starts, and granted once (F24)") {
    // The expiry uses the requester's clock. A's clock is an hour behind the others.
    const std::uint64_t behind = GENERATE(0U, 3600U);
    CAPTURE(behind);
    TestCluster fixture = led_by_a();
    const auto wall_of = [&](const std::string& name) {
        return std::uint64_t{100'000} - (name == "A" ? behind : 0);
    };
    for (const char* name : {"A", "B", "C"}) {
        fixture.apply_input(name, [&](Election& election, TimePoint, Output&) {
            election.set_wall_clock(wall_of(name));
        });
    }
    fixture.run({"A", "B", "C"}, 2s);
    REQUIRE(fixture.leads("A"));
    const auto use = [&](const std::string& name, RequestId request) {
        fixture.apply_input(name, [&](Election& election, TimePoint now, Output& out) {
            const OnceKey key{once_hash("backup"), wall_of(name) + 600};
            CHECK(election.use_once(now, request, key, out));
        });
        fixture.settle();
    };
    use("A", 1);
    REQUIRE(fixture.host("A").done.size() == 1);
    CHECK(fixture.host("A").done[0].error.empty());
    give_up(fixture, "A", fixture.at("B").state().id);
    REQUIRE(fixture.leads("B"));
    use("B", 2);
    REQUIRE(fixture.host("B").done.size() == 1);
    CHECK(fixture.host("B").done[0].error == "this key was already used");
}

TEST_CASE("Election: a key whose expiry has passed is refused, and stays unused (F24)") {
    constexpr std::uint64_t wall = 100'000;
    TestCluster fixture = led_by_a();
    const auto use = [&](std::uint64_t expiry) {
        fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
            election.set_wall_clock(wall);
            CHECK(election.use_once(now, 1, {once_hash("backup"), expiry}, out));
        });
        fixture.settle();
        return fixture.host("A").done.back().error;
    };
    CHECK_THAT(use(3600), Catch::Contains("Expiry is in the past"));
    CHECK_THAT(use(wall - 1), Catch::Contains("Expiry is in the past"));
    CHECK(use(wall).empty());
    CHECK(use(wall) == "this key was already used");
}

TEST_CASE("Election: an expiry beyond the limit is refused, and one at the limit is kept (F24)") {
    constexpr std::uint64_t wall = 1'700'000'000;
    TestCluster fixture = led_by_a();
    // The leader's clock is behind, so it adds an hour to each expiry.
    for (const char* name : {"A", "B", "C"}) {
        fixture.apply_input(name, [&](Election& election, TimePoint, Output&) {
            election.set_wall_clock(std::string(name) == "A" ? wall : wall + 3600);
        });
    }
    fixture.run({"A"}, 2s);
    const auto use = [&](std::uint64_t expiry) {
        fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
            CHECK(election.use_once(now, 1, {once_hash("backup"), expiry}, out));
        });
        fixture.settle();
        return fixture.host("A").done.back();
    };
    for (const std::uint64_t expiry : {wall - 1, max_once_expiry + 1, wall * 1000})
        CHECK(use(expiry).code == ErrorCode::InvalidExpiry);
    CHECK(use(max_once_expiry).error.empty());
    CHECK(use(max_once_expiry).code == ErrorCode::KeyUsed);
}

TEST_CASE("Election: stored keys beyond the limit free their slots (F24)") {
    std::vector<OnceKey> keys{{0, max_once_expiry}};
    for (std::uint64_t i = 1; i < max_once; ++i)
        keys.push_back({i, max_once_expiry + i});
    CHECK(add_once_key({99, 1000}, 500, keys));
    CHECK(keys.size() == 2);
    CHECK(add_once_key({0, 1000}, 500, keys).error().code == ErrorCode::KeyUsed);
}

TEST_CASE("Election: a holder that waits over a lease for a key has not vanished (F24)") {
    TestCluster fixture = led_by_a();
    const Term term = fixture.term("A");
    const auto hold = [&] {
        bool held = false;
        fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
            held = election.hold(now, 7, "job", out).has_value();
        });
        return held;
    };
    REQUIRE(hold());
    fixture.host("A").slow_disk = true;
    fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
        CHECK(election.use_once(now, 1, {once_hash("backup"), 600}, out));
    });
    fixture.run({"A", "B", "C"}, 3s);
    REQUIRE(fixture.host("A").done.empty());
    fixture.host("A").slow_disk = false;
    fixture.end_write("A");
    fixture.run({"A", "B", "C"}, 100ms);
    REQUIRE(fixture.host("A").done.size() == 1);
    CHECK(fixture.host("A").done[0].error.empty());
    CHECK(fixture.term("A") == term);
    CHECK(hold());
}

TEST_CASE("Election: replayed messages of a dead leader do not prevent an election") {
    TestCluster fixture = led_by_a();
    fixture.withhold("Append");
    fixture.run({"A"}, 300ms);
    fixture.stop_withholding();
    const std::vector<SentMessage> said = fixture.withheld;
    REQUIRE(said.size() > 2);
    for (const SentMessage& mail : said)
        fixture.deliver(mail);
    fixture.crash("A");
    for (int i = 0; i < 30; ++i) {
        fixture.run({"B", "C"}, 100ms);
        for (const SentMessage& mail : said)
            fixture.deliver(mail);
    }
    CHECK((fixture.leads("B") || fixture.leads("C")));
}

TEST_CASE("Election: a message cannot exhaust the term numbers") {
    TestCluster fixture = led_by_a();
    const Term before = fixture.term("B");
    const auto forge = [&](Term term, Body body) {
        Message message;
        message.header = {fixture.at("A").state().record->cluster, fixture.at("C").state().id, "C",
                          fixture.at("B").state().id, term};
        message.body = std::move(body);
        fixture.deliver({"C", "B", encode(message)});
    };
    constexpr Term last = std::numeric_limits<Term>::max();
    fixture.run({"A"}, 1s);
    fixture.isolate("A");
    fixture.pass(2s);
    Append append;
    append.seq = 1;
    append.promise_ms = 800;
    append.key = {1, 1};
    forge(last, append);
    forge(last, TransferNow{});
    forge(last, Vote{{1, 1}, 0});
    Record record = *fixture.at("B").state().record;
    record.key.term = last;
    Message of_leader;
    of_leader.header = {record.cluster, fixture.at("A").state().id, "A", fixture.at("B").state().id,
                        before};
    append.seq = 1000;
    append.key = record.key;
    append.record = record;
    of_leader.body = append;
    fixture.deliver({"A", "B", encode(of_leader)});
    CHECK(fixture.term("B") == before);
    CHECK(fixture.at("B").state().key().term <= before);
    // The term jump of a recovery is accepted.
    append.seq = 1;
    append.key = {1, 1};
    append.record = std::nullopt;
    forge(before + (Term{1} << 20U), append);
    CHECK(fixture.term("B") > before);
}
