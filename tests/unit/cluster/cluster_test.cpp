#include "agent/core/cluster/cluster.h"

#include <catch2/catch.hpp>

#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

using Kind = swim::WireEvent::Kind;

namespace {

PushPull decoded_state(const Agent& agent, Bytes& bytes) {
    static swim::Scratch scratch;
    bytes.clear();
    agent.cluster.user_state(bytes);
    return *decode_push_pull(bytes, scratch);
}

}  // namespace

// ---- intents by gossip ----

TEST_CASE("Cluster: a new intent is rebroadcast once, unchanged") {
    Agent agent;
    agent.see(Kind::Join, "n");
    const Bytes message = encoded(Leave{7, "n", false}) + "trailing";
    agent.receive_bytes(message);
    REQUIRE(agent.out.broadcasts.size() == 1);
    CHECK(agent.out.broadcasts[0].message == message);
    CHECK(agent.out.broadcasts[0].tier == Tier::Intent);
    CHECK(agent.out.broadcasts[0].id == no_broadcast);
    CHECK(agent.status("n") == Status::Leaving);
    agent.receive_bytes(message);
    CHECK(agent.out.broadcasts.empty());

    agent.receive(Join{9, "stranger"});
    CHECK(agent.out.broadcasts.size() == 1);
    agent.receive(Join{9, "stranger"});
    CHECK(agent.out.broadcasts.empty());
}

TEST_CASE("Cluster: every intent advances the clock, even an ignored one") {
    Agent agent;
    agent.see(Kind::Join, "n");
    agent.receive(Join{7, "n"});
    CHECK(agent.cluster.member_time() == 8);
    agent.receive(Join{6, "n"});
    CHECK(agent.cluster.member_time() == 8);
    agent.receive(Join{8, "stranger"});
    CHECK(agent.cluster.member_time() == 9);
    agent.receive(Leave{9, "self", false});
    CHECK(agent.cluster.member_time() == 11);  // the refutation also advanced the clock
}

TEST_CASE("Cluster: a departure is a leave after a leave intent, and otherwise a failure") {
    Agent agent;
    agent.see(Kind::Join, "polite");
    agent.see(Kind::Join, "dead");
    agent.receive(Leave{7, "polite", false});
    agent.see(Kind::Leave, "polite");
    CHECK(summarize(agent.out.events) == Strings{"member-leave:polite:left"});
    agent.see(Kind::Leave, "dead");
    CHECK(summarize(agent.out.events) == Strings{"member-failed:dead:failed"});
    agent.cluster.members().check();
}

TEST_CASE("Cluster: refutes each new leave intent about itself, but no stale one") {
    Agent agent;
    agent.receive(Leave{5, "self", false});
    CHECK(agent.out.broadcasts.size() == 1);
    agent.receive(Leave{5, "self", false});
    CHECK(agent.out.broadcasts.empty());
    agent.receive(Leave{100, "self", true});
    REQUIRE(agent.out.broadcasts.size() == 1);
    const auto join = decode_join(agent.out.broadcasts[0].message);
    REQUIRE(join);
    CHECK(join->node == "self");
    CHECK(join->ltime > 100);
    CHECK(agent.status("self") == Status::Alive);
}

// ---- bad messages ----

TEST_CASE("Cluster: an invalid message is rejected with a reason and has no effect") {
    const auto [bytes, fault] = GENERATE(table<Bytes, swim::RejectReason>({
        {Bytes("\x00", 1), swim::RejectReason::Body},
        {Bytes("\x00\x05", 2), swim::RejectReason::Body},
        {Bytes("\x01\x81\xa5LTime\xff", 9), swim::RejectReason::Body},
        {"\x02\x80", swim::RejectReason::UnknownType},
        {"\x06\x80", swim::RejectReason::UnknownType},
        {"\x07\x80", swim::RejectReason::UnknownType},
        {"\x08\x80", swim::RejectReason::UnknownType},
        {"\x0a\x80", swim::RejectReason::UnknownType},
        {"\xff", swim::RejectReason::UnknownType},
        {encoded(Leave{5, "", false}), swim::RejectReason::Body},
        {encoded(Join{max_lamport_time, "n"}), swim::RejectReason::Body},
    }));
    Agent agent;
    agent.see(Kind::Join, "n");
    const std::uint64_t index = agent.cluster.members().index();
    const LamportTime time = agent.cluster.member_time();
    agent.receive_bytes(bytes);
    REQUIRE(agent.out.rejected.size() == 1);
    CHECK(agent.out.rejected[0].reason == fault);
    CHECK_FALSE(agent.out.rejected[0].detail.empty());
    CHECK(agent.out.broadcasts.empty());
    CHECK(agent.out.events.empty());
    CHECK(agent.cluster.members().index() == index);
    CHECK(agent.cluster.member_time() == time);
}

TEST_CASE("Cluster: ignores an empty message and an empty state") {
    Agent agent;
    agent.receive_bytes("");
    CHECK(agent.out.rejected.empty());
    agent.cluster.merge_user_state(agent.now, "", false, agent.out);
    CHECK(agent.out.rejected.empty());
    agent.cluster.merge_user_state(agent.now, "\x01\x80", false, agent.out);
    CHECK(agent.out.rejected.size() == 1);
}

TEST_CASE("Cluster: bounds intents about unknown members and does not rebroadcast the excess") {
    Config config;
    config.max_intents_size = 10000;
    Agent agent(config);
    std::size_t passed_on = 0;
    for (int i = 0; i < 1000; ++i) {
        agent.receive(Join{5, "stranger" + std::to_string(i)});
        passed_on += agent.out.broadcasts.size();
    }
    CHECK(agent.cluster.recent_intents().size() <= 10000);
    CHECK(passed_on == agent.cluster.recent_intents().count());
    agent.pass(5min + 15s);
    CHECK(agent.cluster.recent_intents().count() == 0);
}

// ---- push/pull ----

TEST_CASE("Cluster: the push/pull state has status times, left members and the event buffer") {
    Agent agent;
    agent.see(Kind::Join, "a");
    agent.see(Kind::Join, "b");
    agent.receive(Leave{7, "b", false});
    agent.see(Kind::Leave, "b");
    Bytes bytes;
    const PushPull state = decoded_state(agent, bytes);
    CHECK(state.ltime == 8);
    CHECK(state.event_ltime == 1);
    CHECK(state.query_ltime == 1);
    CHECK(state.slots == 512);
    CHECK(state.events.empty());
    CHECK(state.left_members == std::vector<BytesView>{"b"});
    REQUIRE(state.status_ltimes.size() == 3);
    CHECK(state.status_ltimes[1].name == "b");
    CHECK(state.status_ltimes[1].ltime == 7);
}

TEST_CASE("Cluster: a push/pull propagates a leave without a broadcast") {
    Agent one;
    Agent two;
    for (Agent* agent : {&one, &two})
        agent->see(Kind::Join, "n");
    one.receive(Leave{7, "n", false});
    one.see(Kind::Leave, "n");
    two.see(Kind::Leave, "n");
    CHECK(two.status("n") == Status::Failed);
    Bytes bytes;
    two.merge(decoded_state(one, bytes));
    CHECK(summarize(two.out.events) == Strings{"member-leave:n:left"});
    CHECK(two.out.broadcasts.empty());
    CHECK(two.cluster.members().find("n")->status_ltime == 7);
    CHECK(two.cluster.member_time() == 9);
}

TEST_CASE("Cluster: a prune applies after a leave that was learned by push/pull") {
    Agent one;
    Agent two;
    for (Agent* agent : {&one, &two}) {
        agent->see(Kind::Join, "n");
        agent->see(Kind::Leave, "n");
    }
    one.receive(Leave{7, "n", false});
    Bytes bytes;
    two.merge(decoded_state(one, bytes));
    CHECK(two.status("n") == Status::Left);
    two.receive(Leave{8, "n", true});
    CHECK(two.cluster.members().find("n") == nullptr);
}

TEST_CASE("Cluster: repeated push/pulls do not advance a leave's time past a later prune") {
    Agent one;
    Agent two;
    for (Agent* agent : {&one, &two}) {
        agent->see(Kind::Join, "n");
        agent->see(Kind::Leave, "n");
        agent->receive(Leave{7, "n", false});
        CHECK(agent->status("n") == Status::Left);
    }
    for (int i = 0; i < 3; ++i) {
        Bytes bytes;
        two.merge(decoded_state(one, bytes));
        one.merge(decoded_state(two, bytes));
    }
    CHECK(two.cluster.members().find("n")->status_ltime == 7);
    two.receive(Leave{8, "n", true});
    CHECK(two.cluster.members().find("n") == nullptr);
}

TEST_CASE("Cluster: refutes a push/pull state that lists it as left") {
    Agent agent;
    PushPull state;
    state.ltime = 20;
    state.status_ltimes = {{"self", 15}};
    state.left_members = {"self"};
    agent.merge(state);
    REQUIRE(agent.out.broadcasts.size() == 1);
    CHECK(decode_join(agent.out.broadcasts[0].message)->ltime > 16);
    CHECK(agent.status("self") == Status::Alive);
}

TEST_CASE("Cluster: refutes a newer status time for itself once") {
    Agent agent;
    PushPull state;
    state.ltime = 16;
    state.status_ltimes = {{"self", 15}};
    SECTION("a push/pull arrives before the leave intent") {
        agent.merge(state);
        REQUIRE(agent.out.broadcasts.size() == 1);
        CHECK(decode_join(agent.out.broadcasts[0].message)->ltime > 15);
        agent.merge(state);
        CHECK(agent.out.broadcasts.empty());
        agent.receive(Leave{15, "self", false});
        CHECK(agent.out.broadcasts.empty());
    }
    SECTION("no refutation is needed during this node's own join") {
        agent.merge(state, /*join_of_ours=*/true);
        CHECK(agent.out.broadcasts.empty());
    }
    CHECK(agent.status("self") == Status::Alive);
}

TEST_CASE("Cluster: a stale leave in a push/pull does not affect a member that rejoined") {
    Agent agent;
    PushPull state;  // the sender saw the leave intent at 5 and the join intent at 6
    state.ltime = 7;
    state.status_ltimes = {{"n", 6}};
    state.left_members = {"n"};
    SECTION("this node saw the member leave") {
        agent.see(Kind::Join, "n");
        agent.receive(Leave{5, "n", false});
        agent.see(Kind::Leave, "n");
        agent.see(Kind::Join, "n");
        REQUIRE(agent.status("n") == Status::Alive);
    }
    SECTION("this node did not know the member") {
        agent.merge(state);
        agent.see(Kind::Join, "n");
        REQUIRE(agent.status("n") == Status::Alive);
    }
    agent.merge(state);
    CHECK(agent.status("n") == Status::Alive);
    agent.receive(Join{6, "n"});
    agent.merge(state);
    CHECK(agent.status("n") == Status::Alive);
}

TEST_CASE("Cluster: a push/pull marks a failed member as left even at its join's status time") {
    Agent agent;
    agent.see(Kind::Join, "n");
    agent.receive(Join{6, "n"});
    agent.see(Kind::Leave, "n");
    REQUIRE(agent.status("n") == Status::Failed);
    PushPull state;
    state.ltime = 7;
    state.status_ltimes = {{"n", 6}};
    state.left_members = {"n"};
    agent.merge(state);
    CHECK(agent.status("n") == Status::Left);
}

TEST_CASE("Cluster: a merge ignores Lamport times at the maximum") {
    Agent agent;
    agent.see(Kind::Join, "n");
    PushPull state;
    state.ltime = max_lamport_time;
    state.event_ltime = max_lamport_time;
    state.query_ltime = max_lamport_time;
    state.status_ltimes = {{"n", max_lamport_time}, {"m", max_lamport_time - 1}};
    state.left_members = {"m", "n"};
    agent.merge(state, /*join_of_ours=*/true);
    CHECK(agent.cluster.member_time() == 1);
    CHECK(agent.cluster.event_time() == 1);
    CHECK(agent.cluster.min_event_time() == 0);
    CHECK(agent.status("n") == Status::Alive);
    CHECK(agent.cluster.recent_intents().count() == 0);
}

// ---- conflicts ----

TEST_CASE("Cluster: a name conflict is reported with both addresses and emits no event") {
    Agent agent;
    agent.see(Kind::Join, "n", 4);
    swim::WireEvent conflict = wire(Kind::Conflict, "n");
    conflict.other = endpoint(9);
    agent.see(conflict);
    REQUIRE(agent.out.conflicts.size() == 1);
    CHECK(agent.out.conflicts[0].name == "n");
    CHECK(agent.out.conflicts[0].ours == endpoint(4));
    CHECK(agent.out.conflicts[0].other == endpoint(9));
    CHECK(agent.out.events.empty());
}

// ---- retries ----

TEST_CASE("Cluster: reconnects to failed members until they return, but not to left members") {
    Agent agent;
    agent.see(Kind::Join, "failed", 4);
    agent.see(Kind::Join, "left");
    agent.see(Kind::Join, "left on the wire");
    agent.receive(Leave{7, "left", false});
    agent.see(Kind::Leave, "left");
    swim::WireEvent left = wire(Kind::Leave, "left on the wire");
    left.to = swim::State::Left;
    agent.see(left);
    CHECK(agent.status("left on the wire") == Status::Left);
    CHECK(agent.cluster.reconnect_list().size() == 0);
    agent.see(Kind::Leave, "failed");
    CHECK(agent.cluster.reconnect_list().size() == 1);

    agent.pass(4s);
    REQUIRE(agent.out.attempt);
    CHECK(agent.out.attempt->name == "failed");
    CHECK(agent.out.attempt->endpoint == endpoint(4));
    agent.pass(8s);
    REQUIRE(agent.out.attempt);
    CHECK(agent.cluster.ping_acked("failed"));
    agent.see(Kind::Join, "failed", 4);
    CHECK_FALSE(agent.cluster.ping_acked("failed"));
    CHECK(agent.cluster.reconnect_list().size() == 0);
    agent.pass(24h);
    CHECK_FALSE(agent.out.attempt);
}

TEST_CASE("Cluster: keeps reconnecting to a failed member after it is reaped") {
    Agent agent;
    agent.see(Kind::Join, "n");
    agent.see(Kind::Leave, "n");
    agent.pass(4s);
    agent.pass(24h + 15s);
    CHECK(summarize(agent.out.events) == Strings{"member-reap:n:failed"});
    agent.pass(1h);
    REQUIRE(agent.out.attempt);
    CHECK(agent.out.attempt->name == "n");

    SECTION("until a leave intent arrives") {
        agent.receive(Leave{7, "n", false});
        CHECK(agent.cluster.reconnect_list().size() == 0);
    }
    SECTION("until forget_after expires") {
        for (int hours = 0; hours < 24 * 30; ++hours)
            agent.pass(1h);
        CHECK(agent.cluster.reconnect_list().size() == 0);
    }
}

TEST_CASE("Cluster: a leave intent stops reconnects to a failed member") {
    Agent agent;
    agent.see(Kind::Join, "n");
    agent.see(Kind::Leave, "n");
    agent.receive(Leave{7, "n", GENERATE(false, true)});
    CHECK(agent.cluster.reconnect_list().size() == 0);
}

// ---- seeds ----

TEST_CASE("Cluster: resolves seeds at startup, and sooner while a member is missing") {
    Agent agent({}, /*has_seeds=*/true);
    Output started;
    Cluster fresh(Config{}, "self", /*has_seeds=*/true, Random(1));
    fresh.start(at(0s), started);
    CHECK(started.resolve_seeds);

    agent.pass(30s);
    CHECK(agent.out.resolve_seeds);
    agent.see(Kind::Join, "n");
    agent.cluster.joined(agent.now, /*announce=*/true, agent.out);
    agent.pass(20s);
    CHECK_FALSE(agent.out.resolve_seeds);
    agent.see(Kind::Leave, "n");
    agent.pass(10s);
    CHECK(agent.out.resolve_seeds);
    agent.see(Kind::Join, "n");
    agent.pass(20s);
    CHECK_FALSE(agent.out.resolve_seeds);
    agent.pass(1min);
    CHECK(agent.out.resolve_seeds);
}

TEST_CASE("Cluster: does not resolve seeds if none are configured") {
    Cluster cluster(Config{}, "self", /*has_seeds=*/false, Random(1));
    Output out;
    cluster.start(at(0s), out);
    CHECK_FALSE(out.resolve_seeds);
    cluster.tick(at(1h), out);
    CHECK_FALSE(out.resolve_seeds);
}

// ---- time ----

TEST_CASE("Cluster: an early tick has no effect, and a due tick advances the deadline") {
    Agent agent({}, /*has_seeds=*/true);
    agent.see(Kind::Join, "n");
    agent.see(Kind::Leave, "n");
    for (int i = 0; i < 1000; ++i) {
        const TimePoint due = agent.cluster.next_deadline();
        agent.out.clear();
        agent.cluster.tick(due - 1ns, agent.out);
        REQUIRE(agent.out.events.empty());
        REQUIRE_FALSE(agent.out.attempt);
        REQUIRE(agent.cluster.next_deadline() == due);
        agent.cluster.tick(due, agent.out);
        REQUIRE(agent.cluster.next_deadline() > due);
    }
}
