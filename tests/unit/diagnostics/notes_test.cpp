// The notes about members and failing hooks.
#include <catch2/catch.hpp>

#include "agent/features/diagnostics/hook_findings.h"
#include "agent/features/diagnostics/member_notes.h"

using namespace muster;
using Catch::Matchers::Contains;

TEST_CASE("doctor: a failed host is named once, and before many that never joined") {
    diagnostics::MemberFacts facts{.failed = {"web", "uninvited"}};
    for (int i = 0; i < 11; ++i)
        facts.absent.push_back({"n" + std::to_string(i)});
    facts.absent.push_back({"web", "failed", 0});
    diagnostics::Report out;
    diagnostics::diagnose(facts, out);
    CHECK(out.findings.empty());
    REQUIRE(out.notes.size() == 1);
    CHECK_THAT(
        api::absent_hosts_note(facts.absent),
        Contains(": web (failed at 1970-01-01T00:00:00.000Z), n0,") && Contains("n8 and 2 more;"));
    CHECK_THAT(out.notes[0], Contains("failed members: uninvited ("));
}

TEST_CASE("doctor: a failing hook is a note until it falls behind, and both give the error") {
    diagnostics::HookFacts facts;
    facts.hook_specs.emplace_back();
    hooks::HookStatus& hook = facts.hooks.emplace_back();
    hook.waiting = 1;
    hook.last_why = "exit code 3";
    hook.last_output = "no route";
    const std::string error = "exit code 3; its output ends with: no route";
    hook.is_failing = true;
    diagnostics::Report out;
    SECTION("while it is retried") {
        diagnostics::diagnose(facts, out);
        CHECK(out.findings.empty());
        CHECK_THAT(out.notes.at(0), Contains(error));
    }
    SECTION("once it is behind") {
        hook.oldest = std::chrono::hours(1);
        diagnostics::diagnose(facts, out);
        CHECK(out.notes.empty());
        CHECK_THAT(out.findings.at(0).evidence, Contains(error));
    }
    SECTION("after a long shutdown") {
        hook.oldest = hook.downtime = std::chrono::hours(48);
        diagnostics::diagnose(facts, out);
        CHECK(out.findings.empty());
    }
    SECTION("after a success") {
        hook.is_failing = false;
        diagnostics::diagnose(facts, out);
        CHECK(out.notes.empty());
    }
}

TEST_CASE("doctor: notes a Serf handler that always fails, but not one that ignores its events") {
    const auto [on, failed, done, status, output, is_noted] =
        GENERATE(table<std::string, unsigned, unsigned, int, std::string, bool>({
            {"member-join", 1, 0, 1, "Permission denied", true},
            {"*", 1, 0, 127, "", true},
            {"member-join,member-leave", 3, 0, 1, "", true},
            {"member-join,member-leave", 2, 0, 1, "", false},
            {"*", 100, 0, 1, "", false},
            {"member-join,user", 100, 0, 1, "", false},
            {"*", 100, 1, 1, "ignored", false},
            {"*", 0, 0, 0, "", false},
        }));
    CAPTURE(on, failed, done, status, output);
    diagnostics::HookFacts facts;
    hooks::Spec& spec = facts.hook_specs.emplace_back();
    spec.serf = true;
    spec.on = *hooks::EventSet::parse(on);
    hooks::HookStatus& hook = facts.hooks.emplace_back();
    hook.failed = failed;
    hook.done = done;
    hook.last_status = status;
    hook.last_output = output;
    diagnostics::Report out;
    diagnostics::diagnose(facts, out);
    CHECK(out.findings.empty());
    CHECK(out.notes.size() == (is_noted ? 1 : 0));
}

TEST_CASE("doctor: queues that cannot be loaded are a problem if there are hooks") {
    diagnostics::HookFacts facts{.hooks = {}, .load_error = "disk I/O error"};
    diagnostics::Report out;
    diagnostics::diagnose(facts, out);
    CHECK(out.findings.empty());
    facts.hooks.emplace_back();
    diagnostics::diagnose(facts, out);
    CHECK(out.findings.at(0).evidence == "disk I/O error");
}

TEST_CASE("doctor: a hook's output leaves its host only if it is shared, and never over HTTP") {
    const auto [audience, is_shared, shows_output] = GENERATE(table<api::Audience, bool, bool>({
        {api::Audience::Local, false, true},
        {api::Audience::Member, false, false},
        {api::Audience::Member, true, true},
        {api::Audience::Public, true, false},
    }));
    diagnostics::HookFacts facts;
    facts.hook_specs.emplace_back().share_error_output = is_shared;
    hooks::HookStatus& hook = facts.hooks.emplace_back();
    hook.waiting = 1;
    hook.is_failing = true;
    hook.last_why = "exit code 3";
    hook.last_output = "secret";
    hook.oldest = std::chrono::hours(GENERATE(0, 1));
    diagnostics::Report out{.audience = audience};
    diagnostics::diagnose(facts, out);
    const std::string text = out.notes.empty() ? out.findings.at(0).evidence : out.notes[0];
    CHECK_THAT(text, Contains("exit code 3"));
    CHECK(Contains("secret").match(text) == shows_output);
}
