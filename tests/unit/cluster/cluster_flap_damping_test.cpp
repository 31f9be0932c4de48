// Members held out, as the whole Serf layer reports them (docs/internals/detection.md, "Held out").
#include <catch2/catch.hpp>

#include "agent/cluster/hold_notice.h"
#include "agent/cluster/queries/query_filters.h"
#include "tests/unit/cluster/support.h"

namespace muster::cluster::test {
namespace {

using Kind = swim::WireEvent::Kind;

swim::WireEvent risen(Kind kind, BytesView name, std::uint32_t incarnation) {
    swim::WireEvent event = wire(kind, name);
    event.incarnation = incarnation;
    return event;
}

const Member& member(const Agent& agent, BytesView name) {
    const Member* found = agent.cluster.members().find(name);
    REQUIRE(found != nullptr);
    return *found;
}

// An agent that has seen "n" fail and return twice.
struct Held : Agent {
    Held() {
        see(Kind::Join, "n", 2);
        see(Kind::Leave, "n", 2);
        see(Kind::Join, "n", 2);
        pass(5s);
        see(Kind::Leave, "n", 2);
        pass(5s);
        see(risen(Kind::Join, "n", 2), 2);
    }
};

TEST_CASE("Cluster: a member that fails twice is reported as failed until its hold expires") {
    Held agent;
    CHECK(words(agent.out.events).empty());
    CHECK(member(agent, "n").held);
    CHECK(reported_status(member(agent, "n")) == Status::Failed);
    CHECK(member(agent, "n").status == Status::Alive);
    CHECK(member(agent, "n").reported_since == agent.now - 5s);
    CHECK(agent.cluster.members().count_reported(Status::Failed) == 1);
    CHECK(agent.cluster.members().count_reported(Status::Alive) == 1);
    agent.pass(Config{}.hold_time - 1ns);
    CHECK(words(agent.out.events).empty());
    agent.pass(1ns);
    CHECK(words(agent.out.events) == Words{"member-join:n:alive"});
    CHECK(agent.out.events[0].from == Status::Failed);
    CHECK(member(agent, "n").since == agent.now);
    CHECK_FALSE(member(agent, "n").held);
    agent.cluster.members().check();
}

TEST_CASE("any suspicion, and any rise, starts the time again; none of it is told") {
    Held agent;
    agent.pass(9s);
    agent.see(Kind::Suspect, "n", 2);
    CHECK(words(agent.out.events).empty());
    agent.pass(1h);
    CHECK(words(agent.out.events).empty());
    CHECK(agent.cluster.flap_damper().release_time("n") == never);
    agent.see(risen(Kind::Cleared, "n", 3), 2);
    CHECK(words(agent.out.events).empty());
    agent.pass(Config{}.hold_time - 1ns);
    CHECK(member(agent, "n").held);
    agent.pass(1ns);
    CHECK(words(agent.out.events) == Words{"member-join:n:alive"});
}

TEST_CASE("one that fails while it is held was failed all the time") {
    Held agent;
    const TimePoint failed_at = agent.now - 5s;
    agent.see(Kind::Leave, "n", 2);
    CHECK(words(agent.out.events).empty());
    CHECK(member(agent, "n").status == Status::Failed);
    CHECK(member(agent, "n").since == failed_at);
    CHECK(agent.cluster.reconnect_list().contains("n"));
    agent.pass(1min);
    CHECK(words(agent.out.events).empty());
    agent.cluster.members().check();
}

TEST_CASE("one that is half broken is failed though the wire has it alive, until it is well") {
    Agent agent;
    for (std::uint8_t host = 2; host < 8; ++host) {
        agent.see(Kind::Join, "n" + std::to_string(host), host);
    }
    WireRecord record = test::record(2);
    record.degraded = true;
    const auto refute = [&](std::uint32_t incarnation) {
        agent.out.clear();
        agent.cluster.wire_event(agent.now, risen(Kind::Cleared, "n2", incarnation), record,
                                 agent.out);
    };
    agent.see(Kind::Suspect, "n2", 2);
    refute(2);
    CHECK(words(agent.out.events) == Words{"member-cleared:n2:alive", "member-failed:n2:failed"});
    CHECK(agent.out.events[1].cause.kind == swim::CauseKind::Relapsing);
    CHECK(reported_status(member(agent, "n2")) == Status::Failed);
    CHECK(member(agent, "n2").status == Status::Alive);
    agent.pass(1s);
    agent.see(Kind::Suspect, "n2", 2);
    refute(3);
    CHECK(words(agent.out.events).empty());
    agent.pass(Config{}.hold_time - 1ns);
    CHECK(words(agent.out.events).empty());
    agent.pass(1ns);
    CHECK(words(agent.out.events) == Words{"member-join:n2:alive"});
    agent.cluster.members().check();
}

TEST_CASE("one that leaves while it is held has left") {
    Held agent;
    agent.hear(Leave{20, "n", false});
    CHECK(words(agent.out.events).empty());
    CHECK(reported_status(member(agent, "n")) == Status::Failed);
    CHECK(agent.cluster.members().count_reported(Status::Failed) == 1);
    CHECK(agent.cluster.members().count_reported(Status::Leaving) == 0);
    CHECK(agent.cluster.members().count_reported(Status::Alive) == 1);
    agent.see(Kind::Leave, "n", 2);
    CHECK(words(agent.out.events) == Words{"member-leave:n:left"});
    CHECK(agent.out.events[0].from == Status::Failed);
    CHECK_FALSE(agent.cluster.flap_damper().held("n"));
    agent.cluster.members().check();
}

TEST_CASE("a join intent that marks a new life ends a hold, before or after the return") {
    SECTION("after") {
        Held agent;
        agent.hear(Join{20, "n"});
        CHECK(words(agent.out.events) == Words{"member-join:n:alive"});
        CHECK_FALSE(member(agent, "n").held);
    }
    SECTION("before") {
        Held agent;
        agent.see(Kind::Leave, "n", 2);
        agent.hear(Join{20, "n"});
        agent.see(risen(Kind::Join, "n", 2), 2);
        CHECK(words(agent.out.events) == Words{"member-join:n:alive"});
    }
}

TEST_CASE("a join intent that we missed, and have after the failure, is no new life") {
    const bool before_return = GENERATE(true, false);
    Agent agent;
    agent.see(Kind::Join, "n", 2);
    agent.see(Kind::Leave, "n", 2);
    agent.see(Kind::Join, "n", 2);
    agent.see(Kind::Join, "m", 3);
    agent.hear(Join{20, "m"});  // "n" had sent its own, 19, before that
    agent.see(Kind::Leave, "n", 2);
    if (before_return) {
        agent.hear(Join{19, "n"});
    }
    agent.see(risen(Kind::Join, "n", 2), 2);
    if (!before_return) {
        agent.hear(Join{19, "n"});
    }
    CHECK(member(agent, "n").held);
    agent.hear(Join{21, "n"});
    CHECK(words(agent.out.events) == Words{"member-join:n:alive"});
}

TEST_CASE("what we tell others does not say that we hold somebody, but to one that joins") {
    Held agent;
    Bytes plain, joining;
    agent.cluster.user_state(plain);
    agent.cluster.user_state(joining, agent.now);
    swim::Scratch scratch;
    const auto to_all = decode_push_pull(plain, scratch);
    REQUIRE(to_all);
    CHECK(to_all->held.empty());
    swim::Scratch other_scratch;
    const auto to_newcomer = decode_push_pull(joining, other_scratch);
    REQUIRE(to_newcomer);
    REQUIRE(to_newcomer->held.size() == 1);
    CHECK(to_newcomer->held[0].name == "n");
    CHECK(to_newcomer->held[0].remaining == Config{}.hold_time);
    CHECK(plain.find("MusterHeld") == Bytes::npos);
    // Between the keys that stand beside it in the alphabet.
    CHECK(joining.find("LeftMembers") < joining.find("MusterHeld"));
    CHECK(joining.find("MusterHeld") < joining.find("QueryLTime"));
    agent.pass(1min);
    Bytes later;
    agent.cluster.user_state(later, agent.now);
    CHECK(later.find("MusterHeld") == Bytes::npos);
}

TEST_CASE("in our own join we hold whom our partner holds, unless we know better") {
    PushPull state;
    state.held = {{"n", 7s}, {"known", 7s}, {"self", 7s}};
    const Bytes bytes = encoded(state);
    Agent agent;
    agent.see(Kind::Join, "known", 3);
    agent.cluster.import_holds(agent.now, bytes);
    agent.see(Kind::Join, "n", 2);
    CHECK(words(agent.out.events).empty());
    CHECK(reported_status(member(agent, "n")) == Status::Failed);
    CHECK_FALSE(member(agent, "known").held);
    CHECK_FALSE(member(agent, "self").held);
    agent.pass(7s);
    CHECK(words(agent.out.events) == Words{"member-join:n:alive"});
    // Not from anybody else's exchange, and not from bytes that are none.
    Agent other;
    other.merge(state);
    other.cluster.import_holds(other.now, "\x02 garbage");
    other.see(Kind::Join, "n", 2);
    CHECK(words(other.out.events) == Words{"member-join:n:alive"});
}

TEST_CASE("a new life that our partner has not heard of ends the hold that it told us of") {
    PushPull state;
    state.ltime = 9;  // it has heard of others' since
    state.status_ltimes = {{"n", 3}};
    state.held = {{"n", 7s}};
    Agent agent;
    agent.cluster.import_holds(agent.now, encoded(state));
    agent.see(Kind::Join, "n", 2);
    agent.hear(Join{3, "n"});
    CHECK(member(agent, "n").held);
    agent.hear(Join{5, "n"});
    CHECK_FALSE(member(agent, "n").held);
    CHECK(words(agent.out.events) == Words{"member-join:n:alive"});
}

TEST_CASE("one that had left and is back, held by our partner, is told of as failed") {
    PushPull state;
    state.ltime = 9;
    state.status_ltimes = {{"n", 8}};  // its join after that leave
    state.held = {{"n", 7s}};
    Agent agent;
    agent.see(Kind::Join, "n", 2);
    agent.hear(Leave{7, "n", false});
    agent.see(Kind::Leave, "n");
    REQUIRE(agent.status("n") == Status::Left);
    agent.cluster.import_holds(agent.now, encoded(state));
    agent.see(Kind::Join, "n", 2);
    CHECK(words(agent.out.events) == Words{"member-failed:n:failed"});
    CHECK(agent.out.events[0].from == Status::Left);
    CHECK(member(agent, "n").held);
    CHECK(member(agent, "n").reported_since == agent.now);
    agent.cluster.members().check();
    agent.pass(7s);
    CHECK(words(agent.out.events) == Words{"member-join:n:alive"});
    agent.cluster.members().check();
}

TEST_CASE("one that is pruned while it is held is forgotten, and its hold with it") {
    Held agent;
    agent.force_leave(1, "n", /*prune=*/true);
    agent.pass(1min);
    CHECK(agent.cluster.members().find("n") == nullptr);
    CHECK_FALSE(agent.cluster.flap_damper().held("n"));
    agent.cluster.flap_damper().check();
}

TEST_CASE("hold notices: agents that do not know them neither deliver nor forward them") {
    const Bytes message =
        encode_hold_notice({"w", "n", HoldReason::CrashLoop, 7s}, record(2).endpoint);
    swim::Scratch scratch;
    const Result<Query> query = decode_query(message, scratch);
    REQUIRE(query);
    CHECK(query->flags == query_is_not_rebroadcast);
    std::uint64_t cost = 0;
    CHECK_FALSE(*filters_match(query->filters, "n", {}, cost));
    CHECK_FALSE(*filters_match(query->filters, "n", {{"muster", "1"}}, cost));
    const std::optional<HoldNotice> notice = decode_hold_notice(*query);
    REQUIRE(notice);
    CHECK(notice->watcher == "w");
    CHECK(notice->member == "n");
    CHECK(notice->reason == HoldReason::CrashLoop);
    CHECK(notice->remaining == 7s);
}

TEST_CASE("HoldNotifier: sends nothing if this agent is not in the member table") {
    const bool is_listed = GENERATE(false, true);
    Agent agent;
    const Bytes meta = *encode_tags({{"muster", "1"}});
    agent.cluster.wire_event(agent.now, wire(Kind::Join, "n"), record(2, meta), agent.out);
    FlapDamper damper(30s);
    REQUIRE(damper.hold_degraded(agent.now, "n", 0, {.members = 3}));
    HoldNotifier notifier;
    notifier.set_held_count(agent.now, 1);
    Output out;
    notifier.tick(agent.now + 1s, is_listed ? "self" : "reaped", agent.cluster.members(), damper,
                  out);
    CHECK(out.directs.size() == (is_listed ? 1U : 0U));
}

TEST_CASE("hold notices: only those about this agent from known members count, and they expire") {
    Agent agent;
    agent.see(Kind::Join, "v", 3);
    agent.see(Kind::Join, "w", 2);
    const auto receive = [&](BytesView watcher, BytesView about) {
        const Endpoint from = record(2).endpoint;
        agent.cluster.user_message(
            agent.now, from,
            encode_hold_notice({watcher, about, HoldReason::Degraded, 10min}, from), agent.out);
    };
    receive("v", "self");  // this agent outvotes a single watcher
    receive("w", "other");
    receive("unknown", "self");
    CHECK_FALSE(agent.cluster.own_hold());
    receive("w", "self");
    CHECK(agent.cluster.own_hold());
    agent.pass(30s);
    CHECK_FALSE(agent.cluster.own_hold());
}

}  // namespace
}  // namespace muster::cluster::test
