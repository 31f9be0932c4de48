// Tests the rules of hooks on the leader one by one. tests/sim/hooks tests them together.
#include "agent/features/hooks/leader/coordinator.h"

#include <algorithm>
#include <catch2/catch.hpp>

#include "agent/features/remote/call.h"
#include "tests/unit/hooks/line_events.h"

namespace muster::hooks {
namespace {

TEST_CASE("Coordinator: the leader calls after one round of questions, and then all are idle") {
    Settled line;
    line.see("abc", x_fails());
    CHECK(line.run_for(100ms) == Calls{"a: member-failed x"});
    CHECK(line.status('b').waiting_reason == "member-failed x waits for the leader a to handle it");
    CHECK(line.run_for(5s).empty());
    CHECK(line.status('b').waiting == 0);
    CHECK(line.status('b').last_skipped == "member-failed x was handled by a");
    line.questions = 0;
    line.run_for(1min);
    CHECK(line.questions == 0);
}

TEST_CASE("Coordinator: an undisturbed leader reports both ends of a brief outage") {
    Settled line;
    line.see("abc", x_fails());
    line.see("abc", x_joins());
    CHECK(line.run_for(10s) == Calls{"a: member-failed x", "a: member-join x"});
}

TEST_CASE("Coordinator: a failure from before the election is reported only if it lasts") {
    Settled line;
    line.leader = "";
    line.see("abc", x_fails());
    CHECK(line.run_for(2min).empty());
    line.leader = "a";
    CHECK(line.run_for(8s).empty());
    const bool has_ended = GENERATE(false, true);
    if (has_ended)
        line.see("abc", x_joins());
    CHECK(line.run_for(20s) == (has_ended ? Calls() : Calls{"a: member-failed x"}));
}

TEST_CASE("Coordinator: an election delays a failure only on a voter that had lost its quorum") {
    Settled line;
    const bool was_cut_off = GENERATE(false, true);
    line['b'].has_quorum = !was_cut_off;
    line.kill('a');
    line.leader = "";
    line.see("b", x_fails());
    line.run_for(2s);
    line['b'].has_quorum = true;
    line.run_for(1s);
    line.leader = "b";
    CHECK(line.run_for(1s) == (was_cut_off ? Calls() : Calls{"b: member-failed x"}));
    line.see("b", x_joins());
    CHECK(line.run_for(20s) == (was_cut_off ? Calls() : Calls{"b: member-join x"}));
}

TEST_CASE("Coordinator: a sole voter reports a failure from before it led only if it lasts") {
    LineScript line(on_leader(), "a");
    line['a'].has_quorum = true;
    line.see("a", x_joins());
    line.run_for(15s);
    line.leader = "";
    line.see("a", x_fails());
    CHECK(line.run_for(30s).empty());
    line.leader = "a";
    CHECK(line.run_for(8s).empty());
    const bool has_ended = GENERATE(false, true);
    if (has_ended)
        line.see("a", x_joins());
    CHECK(line.run_for(20s) == (has_ended ? Calls() : Calls{"a: member-failed x"}));
}

TEST_CASE("Coordinator: a new leader waits only with a failure that its start has inferred") {
    Settled line;
    line.leader = "";
    line.see("a", x_joins());
    line.run_for(10s);
    line.leader = "a";
    const bool is_inferred = GENERATE(false, true);
    line.see("a", is_inferred ? after_restart(x_fails()) : x_fails());
    CHECK(line.run_for(8s).empty() == is_inferred);
    CHECK(line.run_for(20s).empty() != is_inferred);
}

TEST_CASE("Coordinator: an inferred failure that ends before its call is not reported") {
    Spec spec = on_leader(GENERATE("member-failed", "member-failed,member-join"));
    const std::string delay = GENERATE("hold", "batch", "debounce");
    CAPTURE(delay);
    spec.batch = delay == "batch" ? 5s : 0s;
    spec.debounce = delay == "debounce" ? 5s : 0s;
    Settled line(spec);
    if (delay == "hold") {
        line.leader = "";
        line.see("a", x_joins());
        line.run_for(10s);
        line.leader = "a";
    }
    line.see("a", after_restart(x_fails()));
    CHECK(line.run_for(3s).empty());
    const bool has_ended = GENERATE(false, true);
    if (has_ended)
        line.see("a", x_joins());
    CHECK(line.run_for(20s) == (has_ended ? Calls() : Calls{"a: member-failed x"}));
}

TEST_CASE("Coordinator: a return at another address replaces an inferred failure") {
    Spec spec = on_leader();
    spec.batch = 5s;
    Settled line(spec);
    line.see("a", after_restart(x_fails()));
    line.see("a", x_joins("web", 2));
    CHECK(line.run_for(20s) == Calls{"a: member-leave x", "a: member-join x"});
    line.see("a", about_x(Kind::MemberFailed, MemberState::Failed, "web", 2));
    CHECK(line.run_for(20s) == Calls{"a: member-failed x"});
}

TEST_CASE("Coordinator: a hook with a filter gets the failure at an address that gets no leave") {
    const bool has_filter = GENERATE(false, true);
    const bool is_taken = GENERATE(false, true);
    Spec spec = on_leader();
    spec.batch = 5s;
    spec.member = has_filter ? "x" : "";
    Settled line(spec);
    line.see("a", after_restart(x_fails()));
    Change y_joins = x_joins("db", is_taken ? 1 : 3);
    y_joins.subject = "y";
    line.see("a", y_joins);
    line.see("a", x_joins("web", 2));
    const Calls calls = line.run_for(20s);
    const auto count = [&](const char* call) { return std::ranges::count(calls, call); };
    CHECK(count("a: member-failed x") == (has_filter && is_taken ? 1 : 0));
    CHECK(count("a: member-leave x") == (is_taken ? 0 : 1));
    CHECK_THAT(calls.back(), Catch::Contains("member-join"));
}

TEST_CASE("Coordinator: a move does not overtake the held failure of its address's last owner") {
    Settled line;
    Change y_joins = x_joins("web", 2);
    y_joins.subject = "y";
    line.see("abc", y_joins);
    line.run_for(15s);
    line.leader = "";
    line.see("a", x_joins());
    line.run_for(10s);
    line.leader = "a";
    Change y_fails = about_x(Kind::MemberFailed, MemberState::Failed, "web", 2);
    y_fails.subject = "y";
    line.see("a", after_restart(x_fails()));
    line.see("a", after_restart(y_fails));
    line.see("a", x_joins("web", 2));
    CHECK(line.run_for(3s).empty());
    CHECK(line.run_for(20s) ==
          Calls{"a: member-failed y", "a: member-leave x", "a: member-join x"});
}

TEST_CASE("Coordinator: the join after an inferred failure runs if the failure was tried") {
    Settled line;
    line['a'].hook_fails = true;
    line.see("a", after_restart(x_fails()));
    line.run_for(2s);
    REQUIRE(line.status('a').failed > 0);
    line['a'].hook_fails = false;
    if (GENERATE(false, true))
        line.start('a');
    line.see("a", x_joins());
    CHECK(line.run_for(20s) == Calls{"a: member-join x"});
}

TEST_CASE("Coordinator: the join runs if a restart has ended the retries of the failure") {
    Settled line;
    line['a'].hook_fails = true;
    line.kill('b');
    line.kill('c');
    line.see("a", x_fails());
    line.run_for(20s);
    REQUIRE(line.status('a').failed > 0);
    line['a'].hook_fails = false;
    line.start('a');
    line.see("a", x_joins());
    CHECK(line.run_for(1min) == Calls{"a: member-join x"});
}

TEST_CASE("Coordinator: each of a leader's two crashes is reported once") {
    Spec spec = on_leader(GENERATE("member-failed", "member-failed,member-join"));
    spec.debounce = GENERATE(0s, 30s);
    LineScript line(spec, "xyz");
    line.see("xyz", x_joins());
    line.run_for(1min);
    for (int crash = 0; crash < 2; ++crash) {
        line.kill('x');
        line.leader = "y";
        line.see("yz", x_fails());
        CHECK(line.run_for(1min) == Calls{"y: member-failed x"});
        line.boot('x');
        line.leader = "x";
        line.see("yz", x_joins());
        CHECK(line.run_for(2s).empty());
    }
}

TEST_CASE("Coordinator: a call during a split excuses a later failure only without a return") {
    Spec spec = on_leader(GENERATE("member-failed", "member-failed,member-join"));
    spec.batch = 2s;
    Settled line(spec);
    line.kill('a');
    line.kill('c');
    line.leader = "b";
    line.see("b", x_fails());
    CHECK(line.run_for(20s) == Calls{"b: member-failed x"});
    line.boot('a');
    line.boot('c');
    line.leader = "a";
    const bool has_returned = GENERATE(false, true);
    if (has_returned)
        line.see("b", x_joins());
    CHECK(line.run_for(1s).empty());
    line.see(has_returned ? "abc" : "ac", x_fails());
    CHECK(line.run_for(1min) == (has_returned ? Calls{"a: member-failed x"} : Calls()));
}

TEST_CASE("Coordinator: a return from before another host's call does not repeat that call") {
    Settled line;
    line.see("abc", x_fails());
    CHECK(line.run_for(10s) == Calls{"a: member-failed x"});
    line['b'].is_frozen = true;
    line.see("abc", x_joins());
    line.see("abc", x_fails());
    CHECK(line.run_for(20s) == Calls{"a: member-join x", "a: member-failed x"});
    line.kill('a');
    line.leader = "b";
    line['b'].is_frozen = false;
    CHECK(line.run_for(1min).empty());
}

TEST_CASE("Coordinator: a standby reports what the leader has missed, but not what it denies") {
    Settled line;
    line.see("bc", deploy());
    CHECK(line.run_for(10s) == Calls{"b: user deploy"});
    line.see("a", deploy());
    line.see("c", x_fails());
    CHECK(line.run_for(70s).empty());
    CHECK(line.status('c').last_skipped == "member-failed x was never seen by the leader a");
}

TEST_CASE("Coordinator: a running call holds off a new leader") {
    Settled line;
    line['a'].hook_hangs = true;
    line.see("abc", deploy());
    CHECK(line.run_for(1s) == Calls{"a: user deploy"});
    line.leader = "b";
    CHECK(line.run_for(20s).empty());
    SECTION("until it ends") {
        line['a'].hook_hangs = false;
        CHECK(line.run_for(20s).empty());
    }
    SECTION("until its host dies") {
        line.kill('a');
        CHECK(line.run_for(20s) == Calls{"b: user deploy"});
    }
    CHECK(line.status('c').waiting == 0);
}

TEST_CASE("Coordinator: a leader that was frozen asks again before it calls") {
    Settled line;
    line.see("abc", deploy());
    line.run_for(50ms);
    line.kill('a');
    line.leader = "b";
    CHECK(line.run_for(20s) == Calls{"b: user deploy"});
    line.leader = "a";
    line['a'].is_listed = true;
    line['a'].is_frozen = false;
    CHECK(line.run_for(20s).empty());
}

TEST_CASE("Coordinator: a hook on failures alone reports a second failure") {
    Settled line(on_leader("member-failed"));
    line.see("abc", x_fails());
    CHECK(line.run_for(10s) == Calls{"a: member-failed x"});
    const bool was_downgraded = GENERATE(false, true);
    line.see("abc", x_joins(), /*has_hook=*/!was_downgraded);
    CHECK(line.status('a').waiting == 0);
    if (was_downgraded)
        line.start('a');
    CHECK(line.run_for(10s).empty());
    line.see("abc", x_fails());
    CHECK(line.run_for(10s) == Calls{"a: member-failed x"});
}

TEST_CASE("Coordinator: a new leader does not report members that are older than the hook") {
    LineScript line(on_leader(), "b");
    line.see("b", x_joins(), /*has_hook=*/false);
    line.start('b');
    line.leader = "a";
    line.start('a');
    line.see("a", x_joins());
    CHECK(line.run_for(20s).empty());
}

TEST_CASE("Coordinator: an interrupted call is corrected after the restart") {
    Settled line;
    line['a'].hook_hangs = true;
    line.see("a", x_fails());
    CHECK(line.run_for(1s) == Calls{"a: member-failed x"});
    line['a'].hook_hangs = false;
    line.start('a');
    line.see("a", x_joins());
    CHECK(line.run_for(20s) == Calls{"a: member-join x"});
}

TEST_CASE("Coordinator: a later join does not hide a leave that the hook still needs") {
    Spec spec = on_leader();
    spec.tags = {{"role", "web"}};
    Settled line(spec);
    line.kill('a');
    line.see("bc", x_leaves());
    Calls expected{"b: member-leave x"};
    const bool has_moved = GENERATE(false, true);  // otherwise the filter stops selecting it
    line.see("bc", has_moved ? x_joins("web", 2) : x_joins("db"));
    if (has_moved)
        expected.push_back("b: member-join x");
    line.leader = "b";
    CHECK(line.run_for(20s) == expected);
}

TEST_CASE("Coordinator: updates and suspicions are reported again after a restart of the member") {
    const Change change = GENERATE(about_x(Kind::MemberUpdate, MemberState::Alive, "db"),
                                   about_x(Kind::MemberSuspect, MemberState::Suspect));
    const std::string kind = to_string(change.kind);
    Settled line(on_leader(kind));
    for (int round = 0; round < 2; ++round) {
        line.see("abc", change);
        CHECK(line.run_for(10s) == Calls{"a: " + kind + " x"});
        line.see("abc", x_fails());
        line.see("abc", x_joins());
        CHECK(line.run_for(10s).empty());
    }
}

TEST_CASE("Coordinator: a hook on updates alone learns of a member's new address") {
    Settled line(on_leader("member-update"));
    line.see("abc", x_joins("web", 2));
    CHECK(line.run_for(10s) == Calls{"a: member-update x"});
}

TEST_CASE("Coordinator: a restarted host does not report what it has only inferred") {
    Settled line;
    Change inferred = about_x(Kind::MemberReap, MemberState::None);
    const bool has_left = GENERATE(false, true);  // otherwise the host has only forgotten it
    if (has_left) {
        line.see("bc", x_leaves());
        line.leader = "b";
        CHECK(line.run_for(10s) == Calls{"b: member-leave x"});
        inferred = x_fails();
    }
    inferred.cause = history::cause_restart;
    line.leader = "a";
    line.see("a", inferred);
    CHECK(line.run_for(20s).empty());
}

TEST_CASE("Hooks: a forgotten member's leave reaches only a local hook that also takes failures") {
    const bool takes_failures = GENERATE(false, true);
    const bool is_local = GENERATE(false, true);
    Spec spec = on_leader(takes_failures ? "member-leave,member-failed" : "member-leave");
    spec.only = is_local ? Spec::Only::Always : Spec::Only::Leader;
    Settled line(spec);
    const Calls leave{"a: member-leave x"};
    const Calls if_forgotten = is_local && takes_failures ? leave : Calls();
    const auto calls_for = [&](const Change& change) {
        line.see("a", change);
        return line.run_for(20s);
    };
    Change reap = about_x(Kind::MemberReap, MemberState::None);
    SECTION("this host has started without seeds") {
        CHECK(calls_for(after_restart(reap)) == if_forgotten);
    }
    SECTION("this host has joined another cluster") {
        reap.from = MemberState::Failed;
        CHECK(calls_for(reap) == if_forgotten);
    }
    SECTION("but the eviction of a live host reaches all hooks") {
        reap.from = MemberState::Alive;
        CHECK(calls_for(reap) == leave);
    }
    SECTION("but a leave that this host has missed reaches all hooks") {
        CHECK(calls_for(after_restart(x_leaves())) == leave);
    }
    SECTION("but a move that this host has missed reaches all hooks") {
        CHECK(calls_for(x_joins("web", 2)) == leave);
    }
}

TEST_CASE("Coordinator: each change of the settings is reported unless a later one was") {
    LineScript line(on_leader("kv-changed"), "abc");
    line.see("bc", about(Kind::KvChanged, "kv", 1));
    line.see("abc", about(Kind::KvChanged, "kv", 2));
    CHECK(line.run_for(10s) == Calls{"a: kv-changed kv"});
    line.kill('a');
    line.see("bc", about(Kind::KvChanged, "kv", 3));
    line.see("bc", about(Kind::KvChanged, "kv", 4));
    line.leader = "b";
    CHECK(line.run_for(10s) == Calls(2, "b: kv-changed kv"));
}

TEST_CASE("Coordinator: a repeated service-down bypasses the log") {
    LineScript line(on_leader("service-down"), "abc");
    line.see("abc", about(Kind::ServiceDown, "x"));
    CHECK(line.run_for(10s) == Calls{"a: service-down x"});
    line.write('a',
               {.changes = {}, .outcomes = {{"h", 1, history::DeliveryOutcome::Type::Repeated}}});
    CHECK(line.run_for(10s) == Calls{"a: service-down x"});
}

TEST_CASE("Coordinator: a dead letter counts as done, and can be replayed") {
    Spec spec = on_leader();
    spec.retries = 0;
    LineScript line(spec, "abc");
    line['a'].hook_fails = true;
    line.see("abc", deploy());
    CHECK(line.run_for(10s).empty());
    CHECK(line.status('b').waiting == 0);
    line['a'].hook_fails = false;
    line.write('a',
               {.changes = {}, .outcomes = {{"h", 1, history::DeliveryOutcome::Type::Replayed}}});
    if (GENERATE(false, true))
        line.start('a');
    CHECK(line.run_for(10s) == Calls{"a: user deploy"});
}

TEST_CASE("Coordinator: no standby runs an event that the operator has dropped on the leader") {
    LineScript line(on_leader(), "abc");
    line['a'].hook_fails = true;
    line.see("abc", deploy());
    CHECK(line.run_for(10s).empty());
    CHECK(line.status('a').waiting_reason.starts_with("the next retry or delayed call is due"));
    line['a'].scheduler->drop("h", 1);
    CHECK(line.run_for(10s).empty());
    CHECK(line.status('b').waiting == 0);
}

TEST_CASE("Coordinator: a standby covers for a paused hook, which later repeats nothing") {
    LineScript line(on_leader(), "abc");
    line['a'].hook_fails = true;
    for (const char* name : {"p", "q", "r"})
        line.see("abc", about(Kind::UserEvent, name));
    CHECK(line.run_for(10s) == Calls{"b: user p", "b: user q", "b: user r"});
    line['a'].hook_fails = false;
    CHECK(line.run_for(1min).empty());
    line.see("abc", deploy());
    CHECK(line.run_for(10s) == Calls{"a: user deploy"});
}

TEST_CASE("Coordinator: with whose = others, a standby reports on the leader") {
    Spec spec = on_leader();
    spec.whose = Spec::Whose::Others;
    LineScript line(spec, "xyz");
    line.see("xyz", x_joins());
    CHECK(line.run_for(10s) == Calls{"y: member-join x"});
}

TEST_CASE("Coordinator: a standby waits for a silent leader, but not forever") {
    LineScript line(on_leader(), "abc");
    line['a'].is_reachable = false;
    line.see("bc", deploy());
    CHECK(line.run_for(25s).empty());
    CHECK(line.status('b').waiting_reason ==
          "user deploy waits for the leader a, which does not answer");
    CHECK(line.run_for(25s) == Calls{"b: user deploy"});
}

TEST_CASE("Coordinator: a standby without a majority does not cover for a silent leader") {
    Settled line;
    line['c'].is_reachable = line['c'].has_majority = false;
    line.see("c", x_fails());
    CHECK(line.run_for(2min).empty());
}

TEST_CASE("Coordinator: a leader that stops during a call may finish it") {
    LineScript line(on_leader(), "ba");
    line['b'].hook_hangs = true;
    line.see("ab", deploy());
    CHECK(line.run_for(1s) == Calls{"b: user deploy"});
    line['b'].is_listed = false;
    line.leader = "a";
    CHECK(line.run_for(4s).empty());
    line['b'].hook_hangs = false;
    CHECK(line.run_for(20s).empty());
}

TEST_CASE("Coordinator: a leader that has moved lets another host report its leave") {
    LineScript line(on_leader(), "xy");
    line.see("xy", x_joins());
    line.run_for(10s);
    line.see("x", x_joins("web", 2));
    const bool is_seen = GENERATE(false, true);
    if (is_seen)
        line.see("y", x_leaves());
    CHECK(line.run_for(20s) ==
          Calls{is_seen ? "y: member-leave x" : "x: member-leave x", "x: member-join x"});
}

TEST_CASE("Coordinator: a host reports its return if the host that saw it leave is down") {
    LineScript line(on_leader(), "yx");
    line.see("xy", x_joins());
    line.run_for(10s);
    line.kill('x');
    line.see("xy", x_leaves());
    CHECK(line.run_for(10s) == Calls{"y: member-leave x"});
    line.kill('y');
    line['x'].is_frozen = false;
    line['x'].is_listed = true;
    line.leader = "x";
    line.start('x');
    line.see("x", x_joins());
    CHECK(line.run_for(20s) == Calls{"x: member-join x"});
}

TEST_CASE("Coordinator: a minority that cannot reach the hook's server holds its failures back") {
    LineScript line(on_leader(), "a");
    line.see("a", x_joins());
    line.run_for(1s);
    line['a'].has_majority = false;
    line['a'].hook_fails = true;
    line.see("a", x_fails());
    line.run_for(2s);
    line['a'].hook_fails = false;
    CHECK(line.run_for(10s).empty());
    const bool was_cut_off = GENERATE(false, true);
    if (was_cut_off)
        line.see("a", x_joins());
    CHECK(line.run_for(30s) == (was_cut_off ? Calls() : Calls{"a: member-failed x"}));
}

TEST_CASE("Coordinator: an event that arrives just before its sender rejoins is not repeated") {
    LineScript line(on_leader(), "ab");
    line['b'].is_listed = false;
    line.see("a", deploy());
    CHECK(line.run_for(2s) == Calls{"a: user deploy"});
    line.kill('a');
    line['b'].is_listed = true;
    line.leader = "b";
    line.see("b", deploy());
    CHECK(line.run_for(500ms).empty());
    const bool rejoins = GENERATE(false, true);
    if (rejoins)
        line.boot('a');
    CHECK(line.run_for(2s) == (rejoins ? Calls() : Calls{"b: user deploy"}));
}

Change about_host(Kind kind, MemberState to, const Bytes& name) {
    Change change = about(kind, name);
    change.to = to;
    return change;
}

TEST_CASE("Coordinator: user events wait for lost hosts, but not for hosts that were removed") {
    LineScript line(on_leader("user"), "abcd");
    for (const char* const name : {"c", "d"}) {
        line.see("a", about_host(Kind::MemberJoin, MemberState::Alive, name));
        line.kill(name[0]);
        line.see("a", about_host(Kind::MemberFailed, MemberState::Failed, name));
    }
    const auto event_waits = [&line](std::uint64_t ltime) {
        line.see("a", deploy(ltime));
        const std::size_t at_once = line.run_for(500ms).size();
        CHECK(at_once + line.run_for(5s).size() == 1);
        return at_once == 0;
    };
    CHECK(event_waits(1));
    SECTION("they are reaped") {
        for (const char* const name : {"c", "d"})
            line.see("a", about_host(Kind::MemberReap, MemberState::None, name));
        CHECK(event_waits(2));
    }
    SECTION("a host outside the line leaves") {
        line.see("a", x_joins());
        line.see("a", x_leaves());
        CHECK(event_waits(2));
    }
    SECTION("they are removed") {
        for (const char* const name : {"c", "d"})
            line.see("a", about_host(Kind::MemberLeave, MemberState::Left, name));
        CHECK_FALSE(event_waits(2));
        line.kill('b');  // which is half of the smaller line
        CHECK(event_waits(3));
    }
}

TEST_CASE("Coordinator: a host outside the line corrects only its own calls") {
    Settled line;
    line.leader = "c";
    line.see("c", x_fails());
    CHECK(line.run_for(10s) == Calls{"c: member-failed x"});
    line.leader = "a";
    line['c'].is_listed = false;
    line.see("c", x_joins());
    line.see("c", deploy());
    CHECK(line.run_for(10s) == Calls{"c: member-join x"});
}

TEST_CASE("Coordinator: a standby leaves no event to a leader whose answers are invalid") {
    LineScript line(on_leader(), "abc");
    line['a'].fixed_answer = GENERATE(Bytes(), Bytes("{}"), Bytes(no_such_hook));
    line.see("bc", deploy());
    CHECK(line.run_for(2min) == Calls{"b: user deploy"});
    CHECK(line.status('c').waiting == 0);
}

TEST_CASE("Coordinator: a leader reports the age of its backlog") {
    LineScript line(on_leader(), "ab");
    line['b'].fixed_answer = no_such_hook;
    line['a'].hook_hangs = true;
    line.see("a", deploy());
    CHECK(line.run_for(5s) == Calls{"a: user deploy"});
    CHECK(line.answer('a', 'b', "hook-progress h") == "3600000 5000");
}

TEST_CASE("Coordinator: standbys skip the events of a leader that has removed the hook") {
    LineScript line(on_leader(), "ab");
    line['a'].scheduler->configure({});
    line.see("b", deploy());
    CHECK(line.run_for(10s).empty());
    CHECK(line.status('b').last_skipped.ends_with("a, which lacks the hook and ran nothing"));
    CHECK(line.status('b').waiting == 0);
}

TEST_CASE("Coordinator: a backlog that exceeds one question runs once") {
    Spec spec = on_leader();
    spec.batch = GENERATE(0s, 1s);
    const bool leader_sees = GENERATE(false, true);
    LineScript line(spec, "abc");
    for (std::uint64_t ltime = 1; ltime <= 300; ++ltime)
        line.see(leader_sees ? "abc" : "b", deploy(ltime));
    CHECK(line.run_for(1min) == Calls(300, leader_sees ? "a: user deploy" : "b: user deploy"));
    CHECK(line.status('b').waiting == 0);
}

TEST_CASE("Coordinator: a full queue does not hide a later failure") {
    Spec spec = on_leader();
    spec.queue = 1;
    LineScript line(spec, "a");
    line.see("a", x_fails());
    line.see("a", x_joins());
    CHECK(line.run_for(1s) == Calls{"a: member-failed x"});
    line.see("a", x_fails());
    CHECK(line.run_for(1s) == Calls{"a: member-failed x"});
}

TEST_CASE("CallLog: the later stamp wins, and a slow clock loses no call") {
    CallLog log;
    CHECK(log.merge(1, {value::up, 100, "a"}));
    CHECK_FALSE(log.merge(1, {value::down, 100, "b"}));
    log.append(1, {value::down, 7, "c"});
    CHECK(log.find(1) == CallLog::Entry{value::down, 101, "c"});
}

TEST_CASE("CallLog: user events evict the oldest user events, and no states") {
    CallLog log;
    log.append(0, {value::failed, 1});
    for (std::uint64_t i = 1; i <= 2 * CallLog::min_retained; ++i)
        log.append(i, {value::done, static_cast<std::int64_t>(i)});
    CHECK(log.find(0));
    CHECK(log.find(CallLog::min_retained + 1));
    CHECK_FALSE(log.find(1));
    CHECK_FALSE(log.take_writes().at(1));
}

TEST_CASE("CallLog: removing the hook deletes the stored log") {
    Settled line;
    journal::JournalDb& db = *line['a'].db;
    line.write('a', {.changes = {}, .prune_hooks = true});
    CHECK(db.call_history()->logs.at("h").size() == 1);
    line['a'].spec.name = "other";
    line.write('a', {.changes = {}, .prune_hooks = true});
    CHECK(db.call_history()->logs.empty());
}

TEST_CASE("LogMessage: the largest message fits into a remote call") {
    constexpr std::uint64_t large = ~std::uint64_t{0};
    LogMessage message{std::string(max_name_size, 'h'), large};
    message.reports.assign(
        max_reports, {large, large, CallLog::Entry{large, large / 2, Bytes(max_logged_name, 'n')},
                      Claim{true, false, large, true}, true});
    const Bytes body = encode(message);
    CHECK(body.size() <= remote::max_request_size);
    CHECK(decode_log_message(body) == message);
    CHECK_FALSE(decode_log_message(body.substr(0, body.size() - 1)));
}

}  // namespace
}  // namespace muster::hooks
