// Tests dead letters that a later event has overtaken, with a real journal and scheduler.
#include <catch2/catch.hpp>

#include "tests/unit/hooks/line_events.h"

namespace muster::hooks {
namespace {

Spec without_retries(const std::string& on, Spec::Only only) {
    Spec spec = on_leader(on);
    spec.retries = 0;
    spec.only = only;
    return spec;
}

// Host a has made a dead letter of one change.
struct WithLetter : LineScript {
    WithLetter(const Change& change, const std::string& on, const std::string& names = "a",
               Spec::Only only = Spec::Only::Leader)
        : LineScript(without_retries(on, only), names) {
        (*this)['a'].hook_fails = true;
        see(names, change);
        run_for(15s);
        (*this)['a'].hook_fails = false;
    }

    history::DeadLetter letter() { return (*this)['a'].db->dead("h")->at(0); }
    void replay() {
        write(
            'a',
            {.changes = {},
             .outcomes = {{"h", letter().delivery.seq, history::DeliveryOutcome::Type::Replayed}}});
    }
};

Change about_instance(Kind kind, const Bytes& service) {
    Change change = about(kind, "x");
    change.payload = service;
    return change;
}

TEST_CASE("Dead letters: a replay is followed by the events that have replaced it") {
    struct Case {
        std::string on;
        Change letter;
        std::vector<Change> later;
        std::optional<Kind> overtaken_by;
        Calls repeats;
    };
    const Change acquired = about(Kind::LeaderAcquired, "a");
    const Change lost = about(Kind::LeaderLost, "a");
    const Change down = about_instance(Kind::ServiceDown, "web");
    const std::vector<Case> cases{
        {"all", x_fails(), {deploy()}, {}, {}},
        {"all",
         x_fails(),
         {x_joins(), x_leaves(), x_joins()},
         Kind::MemberJoin,
         {"a: member-join x"}},
        {"all",
         x_fails(),
         {x_joins(), x_gets_role("db")},
         Kind::MemberJoin,
         {"a: member-join x", "a: member-update x"}},
        {"all", x_joins(), {x_gets_role("db")}, {}, {"a: member-update x"}},
        {"all",
         x_joins(),
         {x_leaves(), x_joins("web", 2)},
         Kind::MemberJoin,
         {"a: member-leave x", "a: member-join x"}},
        {"member-failed", x_fails(), {x_joins()}, Kind::MemberJoin, {}},
        {"member-failed", x_fails(), {x_joins(), x_fails()}, Kind::MemberFailed, {}},
        {"all", deploy(1), {deploy(2)}, Kind::UserEvent, {}},
        {"all", down, {about_instance(Kind::ServiceUp, "db")}, {}, {}},
        {"all",
         down,
         {about_instance(Kind::ServiceUp, "web")},
         Kind::ServiceUp,
         {"a: service-up x"}},
        {"all",
         about(Kind::Ring, "r", 1),
         {about(Kind::Ring, "r", 2)},
         Kind::Ring,
         {"a: ring-changed r"}},
        {"leader-*", acquired, {lost}, Kind::LeaderLost, {"a: leader-lost a"}},
        {"leader-*", lost, {acquired, about(Kind::Start, "a")}, Kind::LeaderAcquired, {}}};
    const Spec::Only only = GENERATE(Spec::Only::Always, Spec::Only::Leader);
    for (const Case& each : cases) {
        INFO("case " << &each - cases.data());
        WithLetter line(each.letter, each.on, "a", only);
        for (const Change& change : each.later)
            line.see("a", change);
        line.run_for(15s);
        CHECK(line.letter().overtaken_by == each.overtaken_by);
        line.replay();
        Calls expected{"a: " + (to_string(each.letter.kind) + (" " + each.letter.subject))};
        expected.append_range(each.repeats);
        CHECK(line.run_for(15s) == expected);
        CHECK(line['a'].db->waiting()->empty());
    }
}

TEST_CASE("Dead letters: the last call is right wherever the latest event is during the replay") {
    WithLetter line(x_fails(), "member-*", "ab");
    line.leader = GENERATE("a", "b");
    line.see("ab", x_joins());
    SECTION("it is finished, or a standby still has it queued") {
        line.run_for(GENERATE(1s, 15s));
    }
    SECTION("it is running") {
        line['a'].hook_hangs = true;
        line.run_for(1s);
    }
    SECTION("it is a dead letter too") {
        line['a'].hook_fails = line['b'].hook_fails = true;
        line.run_for(15s);
    }
    line.replay();
    line['a'].hook_hangs = line['a'].hook_fails = line['b'].hook_fails = false;
    CHECK(line.run_for(30s) == Calls{"a: member-failed x", "a: member-join x"});
    CHECK(line['a'].db->dead("h")->empty());
    line.see("ab", x_fails());
    CHECK(line.run_for(30s) == Calls{line.leader + ": member-failed x"});
}

TEST_CASE("Dead letters: a crash during the replay does not lose the repeat") {
    WithLetter line(x_fails(), "member-*", "ab");
    line.leader = GENERATE("a", "b");
    line.see("ab", x_joins());
    line.run_for(15s);
    line.replay();
    CHECK(line.run_for(50ms) == Calls{"a: member-failed x"});
    line.start('a');
    CHECK(line.run_for(30s) == Calls{"a: member-join x"});
}

TEST_CASE("Dead letters: no standby repeats a join that `debounce` has merged into a replay") {
    WithLetter line(x_fails(), "member-*", "ab");
    Spec debounced = line.spec;
    debounced.debounce = 5s;
    line.reload("ab", debounced);
    line.replay();
    line.see("ab", x_joins());
    CHECK(line.run_for(30s).back() == "a: member-join x");
    CHECK(line.status('b').waiting == 0);
}

TEST_CASE("Dead letters: a replayed page does not hide the next failure") {
    WithLetter line(x_fails(), "member-failed", "ab");
    line.see("ab", x_joins());
    line.run_for(15s);
    line.replay();
    line.run_for(15s);
    line.see("ab", x_fails());
    CHECK(line.run_for(15s) == Calls{"a: member-failed x"});
}

TEST_CASE("Dead letters: a letter is still overtaken when the history has expired") {
    WithLetter line(x_fails(), "member-*");
    line.see("a", x_joins());
    line.run_for(15s);
    for (std::uint64_t year = 1; year <= 4; ++year) {
        line['a'].clock_error += std::chrono::years(1);
        for (std::uint64_t i = 0; i < history::checkpoint_every; ++i)
            line.see("a", deploy(year));
    }
    REQUIRE(line['a'].db->extent()->oldest > 2);
    CHECK(line.letter().overtaken_by == Kind::MemberJoin);
    line.replay();
    CHECK(line.run_for(15s) == Calls{"a: member-failed x", "a: member-join x"});
}

TEST_CASE("Dead letters: a standby says that the leader has only made a dead letter") {
    WithLetter line(GENERATE(x_fails(), deploy()), "all", "ab");
    CHECK(line.status('b').last_skipped.ends_with(" became a dead letter on a"));
}

}  // namespace
}  // namespace muster::hooks
