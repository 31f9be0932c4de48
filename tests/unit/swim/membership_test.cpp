// Tests how updates change the member table (docs/protocol/memberlist.md section 7). The precedence
// rule is in precedence_test.cpp.
#include "swim/membership.h"

#include <set>

#include "tests/unit/swim/script.h"

using namespace muster;
using namespace muster::swim;
using namespace muster::swim::script;

namespace {

// The suspicion timeout is derived from the probe interval.
Config no_timers() {
    Config config = quiet();
    config.probe_interval = 1s;
    config.notice_own_stall = false;  // these tests make the clock jump
    return config;
}

}  // namespace

TEST_CASE("Membership: starts at incarnation 1 and reports its own join") {
    Script s(quiet());
    CHECK(s.swim().self().incarnation == 1);
    CHECK(s.state(1) == State::Alive);
    const auto events = s.events();
    REQUIRE(events.size() == 1);
    CHECK(events[0].kind == WireEvent::Kind::Join);
    CHECK(events[0].name == "n1");
}

TEST_CASE("Membership: only an alive message adds an unknown member") {
    Script s(quiet());
    s.events();
    s.suspect(2, 1, 3);
    s.dead(2, 1, 3);
    CHECK(s.member(2) == nullptr);
    s.alive(2);
    CHECK(s.state(2) == State::Alive);
    const auto events = s.events();
    REQUIRE(events.size() == 1);
    CHECK(events[0].kind == WireEvent::Kind::Join);
    CHECK(events[0].cause.kind == CauseKind::Alive);
}

TEST_CASE("Membership: an invalid alive message adds no member") {
    Script s(quiet());
    const Bytes versions =
        GENERATE(values<Bytes>({"", Bytes("\x01\x05\x02", 3), Bytes("\0\x05\x02\0\0\0", 6),
                                Bytes("\x01\0\x02\0\0\0", 6), Bytes("\x05\x01\x02\0\0\0", 6)}));
    s.receive(Alive{1, "n2", endpoint(2).ip(), 7946, "", versions});
    s.receive(Alive{0, "n2", endpoint(2).ip(), 7946, "", vsn});
    s.receive(Alive{1, "n2", "abc", 7946, "", vsn});
    s.receive(Alive{1, "", endpoint(2).ip(), 7946, "", vsn});
    CHECK(s.swim().table().size() == 1);
}

TEST_CASE("Membership: a refutation exceeds both the local and the received incarnation") {
    Script s(quiet());
    s.suspect(1, 1, 2);
    CHECK(s.swim().self().incarnation == 2);
    s.suspect(1, 100, 2);
    CHECK(s.swim().self().incarnation == 101);
    s.dead(1, 5, 2);
    CHECK(s.swim().self().incarnation == 101);
    s.dead(1, 101, 2);
    CHECK(s.swim().self().incarnation == 102);
    CHECK(s.state(1) == State::Alive);
    CHECK(s.swim().health() == 3);
    CHECK(s.swim().refutations() == 3);
}

TEST_CASE("Membership: a suspicion at the maximum incarnation restarts the count at 1") {
    Script s(quiet());
    s.suspect(1, 0xFFFFFFFEU, 2);
    CHECK(s.swim().self().incarnation == 0xFFFFFFFFU);
    s.suspect(1, 0xFFFFFFFFU, 2);
    CHECK(s.swim().self().incarnation == 1);
    s.suspect(1, 1, 2);
    CHECK(s.swim().self().incarnation == 2);
}

TEST_CASE("Membership: an alive message about this node is refuted if its metadata differs") {
    Script s(quiet());
    s.receive(Alive{1, "n1", endpoint(1).ip(), 7946, "meta", vsn});
    CHECK(s.swim().self().incarnation == 1);
    s.receive(Alive{1, "n1", endpoint(1).ip(), 7946, "other", vsn});
    CHECK(s.swim().self().incarnation == 2);
    CHECK(s.swim().self().meta == "meta");
}

TEST_CASE("Membership: a second address for a live member is only reported as a conflict") {
    Script s(quiet());
    const unsigned who = GENERATE(1U, 2U);
    s.alive(2);
    s.events();
    s.receive(Alive{50, name(who), endpoint(9).ip(), 7946, "x", vsn});
    CHECK(s.member(who)->endpoint == endpoint(who));
    CHECK(s.member(who)->incarnation == 1);
    const auto events = s.events();
    REQUIRE(events.size() == 1);
    CHECK(events[0].kind == WireEvent::Kind::Conflict);
    CHECK(events[0].other == endpoint(9));
}

TEST_CASE("Membership: a peer's IPv4-mapped address conflicts with its plain address") {
    Script s(quiet());
    s.alive(2);
    s.events();
    const Endpoint mapped = endpoint(2).mapped();
    s.receive(Alive{2, "n2", mapped.ip(), 7946, "x", vsn});
    CHECK(s.events().at(0).kind == WireEvent::Kind::Conflict);
    CHECK(s.member(2)->incarnation == 1);
}

TEST_CASE("Membership: adopts, once, the form of its address that peers have recorded") {
    Script s(quiet());
    s.alive(2);
    s.events();
    const Endpoint mapped = endpoint(1).mapped();
    // A Serf agent used this name before. A peer that has it as left accepts either address form.
    const auto state = GENERATE(State::Alive, State::Suspect, State::Dead, State::Left);
    const Endpoint& ours = state == State::Left ? endpoint(1) : mapped;
    PushPullMessage remote;
    remote.nodes = {
        {"n1", mapped.ip(), 7946, "a serf's", 7, static_cast<std::int64_t>(state), vsn}};
    s.swim().receive_stream(s.now, {1, true}, endpoint(2), remote, s.out);
    CHECK(s.state(1) == State::Alive);
    CHECK(s.member(1)->endpoint == ours);
    CHECK(s.member(1)->incarnation == 8);
    // Later gossip in either form changes nothing and is not a conflict.
    s.receive(Alive{1, "n1", endpoint(1).ip(), 7946, "meta", vsn});
    s.receive(Alive{1, "n1", mapped.ip(), 7946, "meta", vsn});
    CHECK(s.member(1)->endpoint == ours);
    for (const WireEvent& event : s.events())
        CHECK(event.kind != WireEvent::Kind::Conflict);
}

TEST_CASE("Membership: keeps the adopted address form after a restart") {
    Config config = quiet();
    config.previous_run = PreviousRun{endpoint(1).mapped(), 5, /*left=*/false};
    Script s(config);
    CHECK(s.state(1) == State::Alive);
    CHECK(s.member(1)->endpoint == endpoint(1).mapped());
    s.swim().move(s.now, endpoint(1), /*has_failed_peers=*/false, s.out);
    s.pass(10s);
    CHECK(s.state(1) == State::Alive);
    CHECK(s.member(1)->endpoint == endpoint(1).mapped());
}

TEST_CASE("Membership: a member that left may return at a new address with any incarnation") {
    Script s(quiet());
    s.alive(2, 9);
    s.dead(2, 9, 2);
    CHECK(s.state(2) == State::Left);
    s.receive(Alive{1, "n2", endpoint(9).ip(), 7946, "x", vsn});
    CHECK(s.state(2) == State::Alive);
    CHECK(s.member(2)->incarnation == 1);
    CHECK(s.member(2)->endpoint == endpoint(9));
}

TEST_CASE("Membership: a dead member may change its address only after the reclaim time") {
    const Duration reclaim = GENERATE(0s, 10s);
    Config config = quiet();
    config.dead_node_reclaim_time = reclaim;
    Script s(config);
    s.alive(2, 9);
    s.fail(2, 9, 3);
    CHECK(s.state(2) == State::Dead);
    s.now += 10s;
    s.receive(Alive{12, "n2", endpoint(9).ip(), 7946, "x", vsn});
    CHECK(s.state(2) == State::Dead);
    s.now += 1s;
    s.receive(Alive{1, "n2", endpoint(9).ip(), 7946, "x", vsn});
    CHECK(s.state(2) == (reclaim == 0s ? State::Dead : State::Alive));
}

TEST_CASE("Membership: a dead message is a leave only if it comes from the member itself") {
    Script s(quiet());
    s.alive(2);
    s.alive(3);
    s.events();
    s.dead(2, 1, 2);
    s.dead(3, 1, 2);
    CHECK(s.state(2) == State::Left);
    s.pass(1s - 1ns);
    CHECK(s.state(3) == State::Suspect);
    s.pass(1ns);
    CHECK(s.state(3) == State::Dead);
    const auto events = s.events();
    REQUIRE(events.size() == 3);
    CHECK(events[0].cause.kind == CauseKind::Left);
    CHECK(events[2].cause.kind == CauseKind::DeclaredDead);
    CHECK(events[2].cause.by == "n2");
}

TEST_CASE("Membership: a verdict applies at once a second after the first notification") {
    Script s(quiet());
    s.add_members(3);
    s.suspect(3, 1, 2);
    s.pass(2s);  // notifications start after 1 s
    s.dead(3, 1, 2);
    CHECK(s.state(3) == State::Dead);
}

TEST_CASE("Membership: a verdict before the first notification waits a second despite copies") {
    Script s(quiet());
    s.add_members(100);
    s.suspect(3, 1, 2);
    s.pass(2s);  // notifications would start after 3.5 s
    s.dead(3, 1, 2);
    s.pass(1s - 1ns);
    s.dead(3, 1, 4);
    CHECK(s.state(3) == State::Suspect);
    s.pass(1ns);
    CHECK(s.state(3) == State::Dead);
}

TEST_CASE("Membership: a suspect is declared dead exactly at the suspicion timeout") {
    Script s(no_timers());
    s.add_members(6);
    s.suspect(2, 1, 3);
    CHECK(s.state(2) == State::Suspect);
    // Six members: k = 2, min 4 s, max 24 s.
    const TimePoint start = s.now;
    s.suspect(2, 1, 4);
    s.suspect(2, 1, 5);
    CHECK(s.swim().next_deadline() <= start + 4s);
    Output& out = s.out;
    s.now = start + 4s - 1ms;
    s.swim().tick(s.now, out);
    CHECK(s.state(2) == State::Suspect);
    s.events();
    s.now = start + 4s;
    s.swim().tick(s.now, out);
    CHECK(s.state(2) == State::Dead);
    const auto events = s.events();
    REQUIRE_FALSE(events.empty());
    CHECK(events.back().cause.kind == CauseKind::TimedOut);
    CHECK(events.back().cause.by == "n3");
    CHECK(events.back().cause.others == std::vector<Bytes>{"n4", "n5"});
}

TEST_CASE("Membership: a suspect that refutes in time is never declared dead") {
    Script s(no_timers());
    s.add_members(6);
    s.suspect(2, 1, 3);
    s.alive(2, 1);
    CHECK(s.state(2) == State::Suspect);
    s.events();
    s.alive(2, 2);
    CHECK(s.state(2) == State::Alive);
    const auto events = s.events();
    REQUIRE(events.size() == 1);
    CHECK(events[0].kind == WireEvent::Kind::Cleared);
    CHECK(events[0].cause.kind == CauseKind::Refuted);
    s.now += 30s;
    s.swim().tick(s.now, s.out);
    CHECK(s.state(2) == State::Alive);
}

TEST_CASE("Membership: a merge turns a remote death into a suspicion but applies a leave") {
    Script s(quiet());
    s.add_members(4);
    s.events();
    PushPullMessage remote;
    const Endpoint e2 = endpoint(2);
    const Endpoint e3 = endpoint(3);
    const Endpoint e5 = endpoint(5);
    remote.nodes = {
        {"n2", e2.ip(), 7946, "meta", 1, 2, vsn},
        {"n3", e3.ip(), 7946, "meta", 1, 3, vsn},
        {"n5", e5.ip(), 7946, "meta", 4, 2, vsn},
        {"n4", endpoint(4).ip(), 7946, "meta", 1, 9, vsn},
    };
    s.swim().receive_stream(s.now, {1, true}, endpoint(4), remote, s.out);
    CHECK(s.state(2) == State::Suspect);
    CHECK(s.state(3) == State::Left);
    CHECK(s.state(4) == State::Alive);
    CHECK(s.member(5) == nullptr);
    CHECK(s.events().at(0).cause.by == "n4");
}

TEST_CASE("Membership: one member with incompatible versions aborts the whole merge") {
    Script s(quiet());
    s.add_members(3);
    const auto state = GENERATE(0, 2, 3);
    const Bytes versions = GENERATE(
        values<Bytes>({"", Bytes("\x01\x05\x09\x02\x05\x05", 6), Bytes("\x01\x05\x02\0\0\0", 6)}));
    PushPullMessage remote;
    remote.nodes = {{"n8", endpoint(8).ip(), 7946, "meta", 1, 0, vsn},
                    {"n9", endpoint(9).ip(), 7946, "meta", 1, state, versions}};
    s.swim().receive_stream(s.now, {1, true}, endpoint(8), remote, s.out);
    CHECK(s.member(8) == nullptr);
    REQUIRE(s.out.rejected_states.size() == 1);
    CHECK(s.out.rejected_states[0].error.contains("is outside the range that all members support"));
    CHECK(s.out.user_states.empty());
    // The peer still gets a normal reply, with no error.
    CHECK(s.out.replies.size() == 1);
}

TEST_CASE("Membership: members beyond max_members are rejected") {
    Config config = quiet();
    config.max_members = 5;
    Script s(config);
    s.add_members(20);
    CHECK(s.swim().table().size() == 5);
}

TEST_CASE("Membership: the final leave message is sent to every live peer") {
    Script s(quiet());
    s.add_members(200);
    s.fail(3, 1, 2);
    s.swim().leave(s.now, 5, s.out);
    CHECK(s.sent_of<Dead>().empty());
    s.swim().send_final_leave(s.out);
    const auto told = s.sent_of<Dead>();
    std::set<Endpoint> whom;
    for (const auto& [to, dead] : told) {
        CHECK((dead.node == "n1" && dead.from == "n1" && dead.incarnation == 1));
        whom.insert(to);
    }
    CHECK(told.size() == 198);  // excludes this node and the dead member
    CHECK(whom.size() == 198);
    CHECK_FALSE(whom.contains(endpoint(1)));
    CHECK_FALSE(whom.contains(endpoint(3)));
}

TEST_CASE("Membership: after leaving, acks pings but refutes nothing") {
    Script s(quiet());
    s.alive(2);
    s.swim().leave(s.now, 5, s.out);
    CHECK(s.state(1) == State::Left);
    s.suspect(1, 7, 2);
    s.receive(Alive{9, "n1", endpoint(1).ip(), 7946, "other", vsn});
    CHECK(s.swim().self().incarnation == 1);
    s.sent();
    s.receive(Ping{3, "n1", {}});
    CHECK(s.sent_of<Ack>().size() == 1);
}

TEST_CASE("Membership: a member that returns with a stale incarnation is sent its dead message") {
    Script s(quiet());
    const bool left = GENERATE(true, false);
    s.alive(2, 5);
    s.alive(3);
    s.fail(2, 5, left ? 2 : 3);
    s.sent();
    s.alive(2, 1);
    CHECK(s.state(2) == (left ? State::Left : State::Dead));
    const auto told = s.sent_of<Dead>();
    REQUIRE(told.size() == 1);
    CHECK(told[0].first == endpoint(2));
    CHECK(told[0].second.incarnation == 5);
    CHECK((told[0].second.from == told[0].second.node) == left);
    // Its refutation is accepted.
    s.alive(2, 6);
    CHECK(s.state(2) == State::Alive);
}

TEST_CASE("Membership: a stale alive message about a live member gets no reply") {
    Script s(quiet());
    s.alive(2, 5);
    s.sent();
    s.alive(2, 1);
    s.alive(2, 5);
    CHECK(s.sent().empty());
}
