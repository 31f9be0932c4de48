// Joining, leaving and forcing others to leave.
#include <catch2/catch.hpp>

#include "agent/core/cluster/cluster.h"
#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

using Kind = swim::WireEvent::Kind;
using Phase = GracefulLeave::Phase;

namespace {

struct AgentWithPeer : Agent {
    AgentWithPeer() { see(Kind::Join, "n"); }
};

// Delivers the event that SWIM emits for this node's own leave.
void report_own_leave(Agent& agent) {
    swim::WireEvent left = wire(Kind::Leave, "self");
    left.to = swim::State::Left;
    agent.see(left);
}

}  // namespace

// ---- joining ----

TEST_CASE("Join: broadcasts an intent at the current time and increments the clock") {
    AgentWithPeer agent;
    agent.out.clear();
    agent.cluster.joined(agent.now, /*announce=*/true, agent.out);
    REQUIRE(agent.out.broadcasts.size() == 1);
    CHECK(agent.out.broadcasts[0].message == encoded(Join{1, "self"}));
    CHECK(agent.cluster.member_time() == 2);
    CHECK(agent.cluster.members().find("self")->status_ltime == 1);
}

TEST_CASE("Join: an automatic rejoin broadcasts no intent") {
    AgentWithPeer agent;
    agent.out.clear();
    agent.cluster.joined(agent.now, /*announce=*/false, agent.out);
    CHECK(agent.out.broadcasts.empty());
    CHECK(agent.cluster.member_time() == 1);
}

TEST_CASE("Join: is rejected during and after a leave") {
    AgentWithPeer agent;
    CHECK(agent.cluster.check_join());
    agent.leave(1);
    CHECK(agent.cluster.check_join().error().text == "Serf can't Join after Leave or Shutdown");
    agent.pass(1min);
    CHECK(agent.cluster.phase() == Phase::Left);
    CHECK(agent.cluster.check_join().error().text == "Serf can't Join after Leave or Shutdown");
}

// ---- leaving ----

TEST_CASE("Leave: broadcasts the intent, leaves SWIM and completes after lingering") {
    AgentWithPeer agent;
    agent.leave(7);
    CHECK(agent.status("self") == Status::Leaving);
    CHECK_FALSE(agent.out.leave_wire);
    REQUIRE(agent.out.broadcasts.size() == 1);
    const BroadcastId told = agent.out.broadcasts[0].id;
    CHECK(told != no_broadcast);
    CHECK(agent.out.broadcasts[0].message == encoded(Leave{1, "self", false}));

    agent.out.clear();
    agent.cluster.transmitted(agent.now, told, agent.out);
    CHECK(agent.out.leave_wire);
    report_own_leave(agent);
    CHECK(summarize(agent.out.events) == Strings{"member-leave:self:left"});
    agent.cluster.wire_left(agent.now, agent.out);
    CHECK(agent.cluster.phase() == Phase::Lingering);
    agent.pass(200ms - 1ns);
    CHECK_FALSE(agent.out.left);
    agent.pass(1ns);
    CHECK(agent.out.left);
    REQUIRE(agent.out.done.size() == 1);
    CHECK(agent.out.done[0].request == 7);
    CHECK(agent.out.done[0].error.empty());
    agent.pass(24h);
    CHECK_FALSE(agent.out.left);
    CHECK(agent.out.done.empty());
}

TEST_CASE("Leave: completes even if its broadcasts are never transmitted") {
    AgentWithPeer agent;
    agent.leave(7);
    agent.pass(5s);
    CHECK(agent.out.leave_wire);
    REQUIRE(agent.out.notices.size() == 1);
    CHECK(agent.out.notices[0].level == Notice::Level::Warning);
    agent.pass(5s);
    CHECK(agent.cluster.phase() == Phase::Lingering);
    CHECK(agent.out.notices.size() == 1);
    agent.pass(1s);
    CHECK(agent.out.left);
    CHECK(agent.out.notices.empty());
    CHECK(agent.out.done.size() == 1);
}

TEST_CASE("Leave: a lone member leaves at once") {
    Agent agent;
    agent.leave(7);
    CHECK(agent.out.broadcasts.empty());
    CHECK(agent.out.leave_wire);
    report_own_leave(agent);
    agent.cluster.wire_left(agent.now, agent.out);
    CHECK(agent.out.left);
    CHECK(agent.out.done.size() == 1);
}

TEST_CASE("Leave: a second request fails during the first and succeeds after it") {
    AgentWithPeer agent;
    agent.leave(7);
    agent.leave(8);
    REQUIRE(agent.out.done.size() == 1);
    CHECK(agent.out.done[0].request == 8);
    CHECK(agent.out.done[0].error == "Leave already in progress");
    CHECK(agent.out.broadcasts.empty());
    agent.pass(1min);
    REQUIRE(agent.out.done.size() == 1);
    CHECK(agent.out.done[0].request == 7);
    agent.leave(9);
    REQUIRE(agent.out.done.size() == 1);
    CHECK(agent.out.done[0].request == 9);
    CHECK(agent.out.done[0].error.empty());
    CHECK_FALSE(agent.out.left);
}

TEST_CASE("Leave: a leaving member neither refutes leave intents nor reconnects") {
    AgentWithPeer agent;
    agent.see(Kind::Join, "m");
    agent.see(Kind::Leave, "m");
    agent.leave(7);
    agent.receive(Leave{50, "self", true});
    CHECK(agent.status("self") == Status::Leaving);
    REQUIRE(agent.out.broadcasts.size() == 1);
    CHECK(agent.out.broadcasts[0].message == encoded(Leave{50, "self", true}));
    agent.pass(1h);
    CHECK_FALSE(agent.out.attempt);
    CHECK_FALSE(agent.cluster.ping_acked("m"));
    CHECK(agent.cluster.members().find("self") != nullptr);
}

// ---- forcing others to leave ----

TEST_CASE("Force leave: marks a failed member as left and broadcasts the intent") {
    AgentWithPeer agent;
    agent.see(Kind::Join, "m");
    agent.see(Kind::Leave, "m");
    agent.force_leave(7, "m");
    CHECK(summarize(agent.out.events) == Strings{"member-leave:m:left"});
    CHECK(agent.out.done.empty());
    REQUIRE(agent.out.broadcasts.size() == 1);
    CHECK(agent.out.broadcasts[0].message == encoded(Leave{1, "m", false}));
    CHECK(agent.cluster.member_time() == 2);
    CHECK(agent.cluster.reconnect_list().size() == 0);

    SECTION("succeeds once the intent is transmitted") {
        const BroadcastId id = agent.out.broadcasts[0].id;
        agent.out.clear();
        agent.cluster.transmitted(agent.now, id, agent.out);
        REQUIRE(agent.out.done.size() == 1);
        CHECK(agent.out.done[0].request == 7);
        CHECK(agent.out.done[0].error.empty());
    }
    SECTION("times out if the intent is not transmitted") {
        agent.pass(5s - 1ns);
        CHECK(agent.out.done.empty());
        agent.pass(1ns);
        REQUIRE(agent.out.done.size() == 1);
        CHECK(agent.out.done[0].error == "timed out broadcasting node removal");
    }
}

TEST_CASE("Force leave: completes at once if no peer is alive") {
    AgentWithPeer agent;
    agent.see(Kind::Leave, "n");
    agent.force_leave(7, "n", /*prune=*/true);
    CHECK(summarize(agent.out.events) == Strings{"member-leave:n:left", "member-reap:n:left"});
    CHECK(agent.out.broadcasts.empty());
    REQUIRE(agent.out.done.size() == 1);
    CHECK(agent.out.done[0].error.empty());
}

TEST_CASE("Force leave: a prune's time allows for increments by push/pulls between peers") {
    AgentWithPeer agent;
    agent.see(Kind::Join, "gone");
    agent.receive(Leave{20, "gone", false});
    agent.see(Kind::Leave, "gone");
    agent.out.clear();
    agent.force_leave(7, "gone", /*prune=*/true);
    REQUIRE(agent.out.broadcasts.size() == 1);
    CHECK(decode_leave(agent.out.broadcasts[0].message)->ltime > 20 + 60);
    CHECK(agent.cluster.member_time() > 20 + 60);
}

TEST_CASE("Force leave: accepts an unknown name") {
    AgentWithPeer agent;
    agent.force_leave(7, "stranger", /*prune=*/true);
    REQUIRE(agent.out.broadcasts.size() == 1);
    CHECK(agent.out.broadcasts[0].message == encoded(Leave{66, "stranger", true}));
    CHECK(agent.cluster.recent_intents().find("stranger") != nullptr);
}

TEST_CASE("Force leave: is broadcast even if the target is the only peer, so it can refute") {
    AgentWithPeer agent;
    agent.force_leave(7, "n", /*prune=*/true);
    CHECK(agent.status("n") == Status::Leaving);
    CHECK(agent.out.broadcasts.size() == 1);
    agent.receive(Join{67, "n"});
    CHECK(agent.status("n") == Status::Alive);
    agent.pass(1h);
    CHECK(agent.status("n") == Status::Alive);
}

TEST_CASE("Force leave: a pruned member is removed if it does not refute in time") {
    AgentWithPeer agent;
    agent.force_leave(7, "n", /*prune=*/true);
    agent.pass(5200ms - 1ns);
    CHECK(agent.status("n") == Status::Leaving);
    agent.pass(1ns);
    CHECK(summarize(agent.out.events) == Strings{"member-reap:n:leaving"});
    CHECK(agent.cluster.members().find("n") == nullptr);
}

TEST_CASE("Force leave: rejects this node's name and an empty name") {
    AgentWithPeer agent;
    agent.force_leave(7, "self");
    REQUIRE(agent.out.done.size() == 1);
    CHECK(agent.out.done[0].error ==
          "cannot force self to leave: it is this agent (use `muster leave`)");
    agent.force_leave(8, "");
    REQUIRE(agent.out.done.size() == 1);
    CHECK(agent.out.done[0].error == "force-leave requires a member name");
    CHECK(agent.out.broadcasts.empty());
    CHECK(agent.cluster.member_time() == 1);
}
