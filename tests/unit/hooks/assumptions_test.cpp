// Tests hooks on the leader that are added, renamed or edited in a running cluster.
#include <catch2/catch.hpp>

#include "agent/features/hooks/leader/call_log.h"
#include "agent/features/remote/call.h"
#include "tests/unit/hooks/line_events.h"

namespace muster::hooks {
namespace {

Spec pager_for(const std::string& roles, const std::string& on = "member-failed") {
    Spec spec = on_leader(on);
    spec.tags = {{"role", roles}};
    return spec;
}

Spec named_old(Spec spec = on_leader("ring-changed")) {
    spec.name = "old";
    return spec;
}

TEST_CASE("Assumptions: a member that was selected after its join is paged after a power cut") {
    const bool is_widened = GENERATE(false, true);
    LineScript line(pager_for(is_widened ? "db" : "web"), "ab");
    line.see("ab", x_joins(is_widened ? "web" : "none"));
    line.run_for(15s);
    if (is_widened)
        line.reload(GENERATE("ab", ""), pager_for("web|db"));
    else
        line.see("ab", x_gets_role("web"));
    CHECK(line.run_for(GENERATE(0s, 15s)).empty());
    line.start('a');
    line.start('b');
    line.see("ab", after_restart(x_fails()));
    CHECK(line.run_for(90s) == Calls{"a: member-failed x"});
}

TEST_CASE("Assumptions: a returning host does not page for a member that is no longer selected") {
    LineScript line(pager_for("web", "member-failed,member-reap"), "ab");
    line.see("ab", x_joins(GENERATE("web", "none")));
    line.run_for(15s);
    line.see("ab", x_gets_role("web"));
    line.run_for(15s);
    line.kill('a');
    line.leader = "b";
    const bool loses_tag = GENERATE(false, true);
    if (loses_tag) {
        line.see("b", x_gets_role("none"));
        line.see("b", about_x(Kind::MemberFailed, MemberState::Failed, "none"));
    } else {
        line.see("b", x_leaves());
        line.see("b", about_x(Kind::MemberReap, MemberState::None));
    }
    line.run_for(15s);
    line.leader = GENERATE("a", "b");
    line.boot('a');
    line.see("a", after_restart(x_fails()));
    CHECK(line.run_for(90s).empty());
}

TEST_CASE("Assumptions: a leader that returns with a new tag has its join reported") {
    LineScript line(pager_for("web", "member-join,member-failed"), "xy");
    line.see("xy", x_joins("none"));
    line.see("y", about_x(Kind::MemberFailed, MemberState::Failed, "none"));
    line.run_for(15s);
    line.start('x');
    line.see("xy", x_joins("web"));
    CHECK(line.run_for(90s) == Calls{"y: member-join x"});
}

TEST_CASE("Assumptions: an outage that is older than the hook does not hide the next one") {
    const bool has_joins = GENERATE(false, true);
    const bool is_upgrade = GENERATE(false, true);
    const Duration uptime = GENERATE(2s, 30s, 90s);
    LineScript line(named_old(), "xy");
    line.see("xy", x_joins());
    line.kill('x');
    line.leader = "y";
    line.see("y", x_fails());
    line.run_for(15s);
    line.reload(is_upgrade ? "" : "y", has_joins ? on_leader() : on_leader("member-failed"));
    if (is_upgrade)
        line.start('y');
    CHECK(line.run_for(1s).empty());

    line.leader = "x";
    line.boot('x');
    line.see("y", x_joins());
    CHECK(line.run_for(uptime) == (has_joins && uptime > 2s ? Calls{"y: member-join x"} : Calls()));
    line.kill('x');
    line.leader = "y";
    line.see("y", x_fails());
    CHECK(line.run_for(20s) == Calls{"y: member-failed x"});
}

TEST_CASE("Assumptions: a join that is older than the hook does not hide the one after a leave") {
    LineScript line(named_old(), "ab");
    line.see("ab", x_joins());
    line.run_for(15s);
    line.reload("ab", on_leader(GENERATE("member-join", "member-join,member-leave")));
    CHECK(line.run_for(15s).empty());
    line.kill('a');
    line.see("b", x_leaves());
    line.see("b", x_joins());
    line.leader = "b";
    CHECK(line.run_for(60s) == Calls{"b: member-join x"});
}

TEST_CASE("Assumptions: a host that was cut off reports no join that is older than the hook") {
    Settled line(named_old());
    line.reload("abc", on_leader());
    line.leader = "";
    line.see("a", x_fails());
    line.run_for(30s);
    line.see("a", x_joins());
    line.leader = GENERATE("a", "b");
    CHECK(line.run_for(90s).empty());
}

TEST_CASE("Assumptions: a returning host repeats nothing that is older than the hook") {
    const Change missed = GENERATE(deploy(), x_joins(), after_restart(x_fails()));
    LineScript line(named_old(on_leader()), "ba");
    line['a'].clock_error = GENERATE(-5h, 0h, 5h);
    line.see("ab", missed.kind == Kind::MemberJoin ? x_fails() : x_joins());
    line.run_for(15s);
    line.kill('a');
    line.see("b", missed);
    CHECK(line.run_for(15s).size() == 1);
    line.reload("b", on_leader());
    line.leader = GENERATE("a", "b");
    line.boot('a');
    line.see("a", missed);
    if (missed.kind == Kind::UserEvent && GENERATE(false, true))
        line.start('a');
    CHECK(line.run_for(90s).empty());
    CHECK(line.status('a').last_skipped.ends_with("was already known when the hook was loaded"));
    line.see("a", deploy(2));
    CHECK(line.run_for(15s) == Calls{"a: user deploy"});
}

TEST_CASE("Assumptions: events that the leader is retrying survive the rollout to a standby") {
    LineScript line(named_old(), "ab");
    line['b'].clock_error = GENERATE(-5h, 0h, 5h);
    line.reload("a", on_leader());
    line['a'].hook_fails = true;
    for (const Change& change : {deploy(1), deploy(2), x_joins()})
        line.see("ab", change);
    line.run_for(15s);
    line.reload("b", on_leader());
    if (GENERATE(false, true))
        line.start('a');
    line['a'].hook_fails = false;
    CHECK_THAT(line.run_for(90s), Catch::Matchers::UnorderedEquals(Calls{
                                      "a: user deploy", "a: user deploy", "a: member-join x"}));
}

TEST_CASE("Assumptions: a step of a standby's clock does not end the leader's retries") {
    LineScript line(named_old(), "ab");
    line.reload("a", on_leader());
    line['a'].hook_fails = true;
    line.see("ab", deploy());
    line.run_for(2s);
    line.reload("b", on_leader());
    line['b'].clock_error = 5h;
    if (GENERATE(false, true))
        line.start('a');
    line['a'].hook_fails = false;
    CHECK(line.run_for(30s) == Calls{"a: user deploy"});
}

TEST_CASE("LogMessage: the ages follow the message of version 0.5.0, and still fit into a call") {
    constexpr std::uint64_t large = ~std::uint64_t{0};
    LogMessage message{std::string(max_name_size, 'h'), large};
    message.reports.assign(
        max_reports, {large, large, CallLog::Entry{large, large / 2, Bytes(max_logged_name, 'n')},
                      Claim{true, false, large, true}});
    const Bytes without_ages = encode(message);
    for (Report& report : message.reports)
        report.assumed_for = 1000h;
    const Bytes body = encode(message);
    CHECK(body.starts_with(without_ages));
    CHECK(body.size() <= remote::max_request_size);
    CHECK(decode_log_message(body) == message);
}

}  // namespace
}  // namespace muster::hooks
