// Tests how Cluster reports held-out members (docs/internals/detection.md, "Held out").
#include <catch2/catch.hpp>

#include "agent/core/cluster/hold_out/hold_notice.h"
#include "agent/core/cluster/queries/query_filters.h"
#include "tests/unit/cluster/support.h"

namespace muster::cluster::test {
namespace {

using Kind = swim::WireEvent::Kind;

swim::WireEvent with_incarnation(Kind kind, BytesView name, std::uint32_t incarnation) {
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
struct HeldMemberFixture : Agent {
    HeldMemberFixture() {
        see(Kind::Join, "n", 2);
        see(Kind::Leave, "n", 2);
        see(Kind::Join, "n", 2);
        pass(5s);
        see(Kind::Leave, "n", 2);
        pass(5s);
        see(with_incarnation(Kind::Join, "n", 2), 2);
    }
};

TEST_CASE("Cluster: a member that fails twice is reported as failed until its hold expires") {
    HeldMemberFixture agent;
    CHECK(summarize(agent.out.events).empty());
    CHECK(member(agent, "n").held);
    CHECK(reported_status(member(agent, "n")) == Status::Failed);
    CHECK(member(agent, "n").status == Status::Alive);
    CHECK(member(agent, "n").reported_since == agent.now - 5s);
    CHECK(agent.cluster.members().count_reported(Status::Failed) == 1);
    CHECK(agent.cluster.members().count_reported(Status::Alive) == 1);
    agent.pass(Config{}.hold_time - 1ns);
    CHECK(summarize(agent.out.events).empty());
    agent.pass(1ns);
    CHECK(summarize(agent.out.events) == Strings{"member-join:n:alive"});
    CHECK(agent.out.events[0].from == Status::Failed);
    CHECK(member(agent, "n").since == agent.now);
    CHECK_FALSE(member(agent, "n").held);
    agent.cluster.members().check();
}

TEST_CASE("Cluster: a suspicion and its refutation restart a hold without events") {
    HeldMemberFixture agent;
    agent.pass(9s);
    agent.see(Kind::Suspect, "n", 2);
    CHECK(summarize(agent.out.events).empty());
    agent.pass(1h);
    CHECK(summarize(agent.out.events).empty());
    CHECK(agent.cluster.flap_damper().release_time("n") == never);
    agent.see(with_incarnation(Kind::Cleared, "n", 3), 2);
    CHECK(summarize(agent.out.events).empty());
    agent.pass(Config{}.hold_time - 1ns);
    CHECK(member(agent, "n").held);
    agent.pass(1ns);
    CHECK(summarize(agent.out.events) == Strings{"member-join:n:alive"});
}

TEST_CASE("Cluster: a member that fails during a hold keeps its earlier failure time") {
    HeldMemberFixture agent;
    const TimePoint failed_at = agent.now - 5s;
    agent.see(Kind::Leave, "n", 2);
    CHECK(summarize(agent.out.events).empty());
    CHECK(member(agent, "n").status == Status::Failed);
    CHECK(member(agent, "n").since == failed_at);
    CHECK(agent.cluster.reconnect_list().contains("n"));
    agent.pass(1min);
    CHECK(summarize(agent.out.events).empty());
    agent.cluster.members().check();
}

TEST_CASE("Cluster: a degraded member is reported as failed until it recovers") {
    Agent agent;
    for (std::uint8_t host = 2; host < 8; ++host)
        agent.see(Kind::Join, "n" + std::to_string(host), host);
    WireRecord record = test::record(2);
    record.degraded = true;
    const auto refute = [&](std::uint32_t incarnation) {
        agent.out.clear();
        agent.cluster.wire_event(agent.now, with_incarnation(Kind::Cleared, "n2", incarnation),
                                 record, agent.out);
    };
    agent.see(Kind::Suspect, "n2", 2);
    refute(2);
    CHECK(summarize(agent.out.events) ==
          Strings{"member-cleared:n2:alive", "member-failed:n2:failed"});
    CHECK(agent.out.events[1].cause.kind == swim::CauseKind::Relapsing);
    CHECK(reported_status(member(agent, "n2")) == Status::Failed);
    CHECK(member(agent, "n2").status == Status::Alive);
    agent.pass(1s);
    agent.see(Kind::Suspect, "n2", 2);
    refute(3);
    CHECK(summarize(agent.out.events).empty());
    agent.pass(Config{}.hold_time - 1ns);
    CHECK(summarize(agent.out.events).empty());
    agent.pass(1ns);
    CHECK(summarize(agent.out.events) == Strings{"member-join:n2:alive"});
    agent.cluster.members().check();
}

TEST_CASE("Cluster: a member that leaves during a hold is reported as left") {
    HeldMemberFixture agent;
    agent.receive(Leave{20, "n", false});
    CHECK(summarize(agent.out.events).empty());
    CHECK(reported_status(member(agent, "n")) == Status::Failed);
    CHECK(agent.cluster.members().count_reported(Status::Failed) == 1);
    CHECK(agent.cluster.members().count_reported(Status::Leaving) == 0);
    CHECK(agent.cluster.members().count_reported(Status::Alive) == 1);
    agent.see(Kind::Leave, "n", 2);
    CHECK(summarize(agent.out.events) == Strings{"member-leave:n:left"});
    CHECK(agent.out.events[0].from == Status::Failed);
    CHECK_FALSE(agent.cluster.flap_damper().held("n"));
    agent.cluster.members().check();
}

TEST_CASE("Cluster: a join intent from a restart ends a hold") {
    SECTION("the intent arrives after the member returns") {
        HeldMemberFixture agent;
        agent.receive(Join{20, "n"});
        CHECK(summarize(agent.out.events) == Strings{"member-join:n:alive"});
        CHECK_FALSE(member(agent, "n").held);
    }
    SECTION("the intent arrives before the member returns") {
        HeldMemberFixture agent;
        agent.see(Kind::Leave, "n", 2);
        agent.receive(Join{20, "n"});
        agent.see(with_incarnation(Kind::Join, "n", 2), 2);
        CHECK(summarize(agent.out.events) == Strings{"member-join:n:alive"});
    }
}

TEST_CASE("Cluster: a delayed join intent from before the failure does not end a hold") {
    const bool before_return = GENERATE(true, false);
    Agent agent;
    agent.see(Kind::Join, "n", 2);
    agent.see(Kind::Leave, "n", 2);
    agent.see(Kind::Join, "n", 2);
    agent.see(Kind::Join, "m", 3);
    agent.receive(Join{20, "m"});  // "n" sent its intent earlier, at time 19
    agent.see(Kind::Leave, "n", 2);
    if (before_return)
        agent.receive(Join{19, "n"});
    agent.see(with_incarnation(Kind::Join, "n", 2), 2);
    if (!before_return)
        agent.receive(Join{19, "n"});
    CHECK(member(agent, "n").held);
    agent.receive(Join{21, "n"});
    CHECK(summarize(agent.out.events) == Strings{"member-join:n:alive"});
}

TEST_CASE("Cluster: sends its holds only to joining members") {
    HeldMemberFixture agent;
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
    CHECK(!plain.contains("MusterHeld"));
    // The keys stay in alphabetical order.
    CHECK(joining.find("LeftMembers") < joining.find("MusterHeld"));
    CHECK(joining.find("MusterHeld") < joining.find("QueryLTime"));
    agent.pass(1min);
    Bytes later;
    agent.cluster.user_state(later, agent.now);
    CHECK(!later.contains("MusterHeld"));
}

TEST_CASE("Cluster: imports the peer's holds on unknown members when joining") {
    PushPull state;
    state.held = {{"n", 7s}, {"known", 7s}, {"self", 7s}};
    const Bytes bytes = encoded(state);
    Agent agent;
    agent.see(Kind::Join, "known", 3);
    agent.cluster.import_holds(agent.now, bytes);
    agent.see(Kind::Join, "n", 2);
    CHECK(summarize(agent.out.events).empty());
    CHECK(reported_status(member(agent, "n")) == Status::Failed);
    CHECK_FALSE(member(agent, "known").held);
    CHECK_FALSE(member(agent, "self").held);
    agent.pass(7s);
    CHECK(summarize(agent.out.events) == Strings{"member-join:n:alive"});
    // Holds are not imported from an ordinary push/pull or from malformed bytes.
    Agent other;
    other.merge(state);
    other.cluster.import_holds(other.now, "\x02 garbage");
    other.see(Kind::Join, "n", 2);
    CHECK(summarize(other.out.events) == Strings{"member-join:n:alive"});
}

TEST_CASE("Cluster: a restart that the peer has not seen ends an imported hold") {
    PushPull state;
    state.ltime = 9;  // the peer has since seen other members' intents
    state.status_ltimes = {{"n", 3}};
    state.held = {{"n", 7s}};
    Agent agent;
    agent.cluster.import_holds(agent.now, encoded(state));
    agent.see(Kind::Join, "n", 2);
    agent.receive(Join{3, "n"});
    CHECK(member(agent, "n").held);
    agent.receive(Join{5, "n"});
    CHECK_FALSE(member(agent, "n").held);
    CHECK(summarize(agent.out.events) == Strings{"member-join:n:alive"});
}

TEST_CASE("Cluster: a left member that returns under an imported hold is reported as failed") {
    PushPull state;
    state.ltime = 9;
    state.status_ltimes = {{"n", 8}};  // its join after that leave
    state.held = {{"n", 7s}};
    Agent agent;
    agent.see(Kind::Join, "n", 2);
    agent.receive(Leave{7, "n", false});
    agent.see(Kind::Leave, "n");
    REQUIRE(agent.status("n") == Status::Left);
    agent.cluster.import_holds(agent.now, encoded(state));
    agent.see(Kind::Join, "n", 2);
    CHECK(summarize(agent.out.events) == Strings{"member-failed:n:failed"});
    CHECK(agent.out.events[0].from == Status::Left);
    CHECK(member(agent, "n").held);
    CHECK(member(agent, "n").reported_since == agent.now);
    agent.cluster.members().check();
    agent.pass(7s);
    CHECK(summarize(agent.out.events) == Strings{"member-join:n:alive"});
    agent.cluster.members().check();
}

TEST_CASE("Cluster: pruning a held member removes its hold") {
    HeldMemberFixture agent;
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
