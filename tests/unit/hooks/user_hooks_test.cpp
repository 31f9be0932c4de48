// Tests the pure rules of hooks with `user`.
#include <catch2/catch.hpp>

#include "agent/features/hooks/test_invocation.h"
#include "agent/features/hooks/user/messages.h"
#include "agent/features/hooks/user/variables.h"
#include "tests/unit/hooks/scheduler_script.h"
#include "tests/unit/hooks/support.h"

namespace muster::hooks {
namespace {

std::string variable_error(const Invocation& invocation) {
    const Result<void> checked = check_event_variables(event_variables(invocation.environment));
    return checked ? "" : checked.error().text;
}

TEST_CASE("check_event_variables: accepts the variables of every event, test and query") {
    Spec tested = spec("h");
    tested.only = Spec::Only::Leader;
    tested.environment = {{"PATH", "/opt"}};
    Caller odd = caller();
    odd.name = Bytes("n\0 $(x)", 7);
    odd.tags = {{"a b=", "$(x)"}, {"", "\n"}};
    for (const history::KindInfo& info : history::all_kinds()) {
        CAPTURE(to_string(info.kind));
        history::Change event = failed("a[$(x)]", {});
        event.kind = info.kind;
        event.payload = "7";
        event.endpoint = *Endpoint::parse("[fe80::a]:7946", 0);
        CHECK(variable_error(make_invocation(call_of({event}), tested, odd)).empty());
        tested.on = *EventSet::parse(to_string(info.kind));
        CHECK(variable_error(make_test_invocation(tested, odd, {}, 0)).empty());
    }
    CHECK(variable_error(make_invocation(QueryCall{"$(x)", "", "n2"}, tested, odd)).empty());
}

TEST_CASE("check_event_variables: rejects other names, and values of another form") {
    const std::string entry = GENERATE(
        as<std::string>(), "PATH=/tmp", "BASH_ENV=/tmp/x", "LD_PRELOAD=x", "MUSTER_CONFIG=x",
        "MUSTER_API=x", "MUSTER_HOOK=x", "SERF_RPC_ADDR=x", "MUSTER_SEQ", "", "=1", "MUSTER_=1",
        "MUSTER_SEQ MUSTER_TERM=1", "SERF_TAG_a%%=() { x; }", "MUSTER_ATTEMPT=a[$(x)]",
        "MUSTER_ATTEMPT=", "MUSTER_LOCK_TOKEN=-1", "MUSTER_EVENT=../x", "MUSTER_KEY=../x",
        "MUSTER_ADDR=-oProxyCommand=x", std::string("MUSTER_MEMBER=a\0PATH=b", 22));
    CAPTURE(entry);
    CHECK_FALSE(check_event_variables({entry}));
}

TEST_CASE("check_event_variables: rejects a name that occurs twice") {
    CHECK(check_event_variables({"MUSTER_SEQ=1"}));
    CHECK_FALSE(check_event_variables({"MUSTER_SEQ=1", "MUSTER_SEQ=2"}));
}

TEST_CASE("RunRequest: survives a round trip, but no truncation, addition or excess") {
    RunRequest request{.id = 7,
                       .hook = "h",
                       .key = "j:h:1",
                       .attempt = 2,
                       .timeout = max_timeout,
                       .invocation = {{"MUSTER_SEQ=1"}, Bytes("a\0b", 3), Bytes()}};
    const Bytes message = encode(request);
    CHECK(decode_run_request(message) == request);
    for (std::size_t size = 0; size < message.size(); ++size)
        CHECK_FALSE(decode_run_request(message.substr(0, size)));
    CHECK_FALSE(decode_run_request(message + '\0'));
    const auto exceed = GENERATE(
        as<void (*)(RunRequest&)>(), [](RunRequest& each) { each.timeout += Duration(1); },
        [](RunRequest& each) { each.output_limit = max_reported_output + 1; },
        [](RunRequest& each) { each.key.resize(257); },
        [](RunRequest& each) { each.invocation.environment.resize(1025); });
    exceed(request);
    CHECK_FALSE(decode_run_request(encode(request)));
}

TEST_CASE("Greeting: survives a round trip, unless it is of another version") {
    const Greeting greeting{"/etc/m.toml", {{"a", {"digest", ""}}, {"b", {"other", "refused"}}}};
    Bytes message = encode(greeting);
    CHECK(decode_greeting(message) == greeting);
    ++message.front();
    CHECK_FALSE(decode_greeting(message));
}

TEST_CASE("command_digest: covers what the runner runs, and not when the agent runs it") {
    Spec base = hook("h");
    base.user = "root";
    std::vector<Spec> others(5, base);
    others[0].user = "www-data";
    others[1].arguments.emplace_back();
    others[2].directory = "/srv";
    others[3].environment["A"];
    others[4].timeout *= 2;
    for (const Spec& other : others)
        CHECK(command_digest(other) != command_digest(base));
    Spec scheduled = base;
    scheduled.retries = 0;
    CHECK(command_digest(scheduled) == command_digest(base));
}

TEST_CASE("Scheduler: a blocked hook keeps its events and its retries, and delays no other hook") {
    SchedulerScript script({hook("blocked"), hook("free")});
    script.conditions.blocked_hooks = {"blocked"};
    script.add("blocked", 1, history::Kind::MemberJoin, "n1");
    script.add("free", 1, history::Kind::MemberJoin, "n1");
    CHECK(script.tick() == std::vector<std::string>{"free: 1"});
    script.pass(std::chrono::hours(72));
    CHECK(script.tick().empty());
    CHECK(script.outcomes().empty());
    script.conditions.blocked_hooks.clear();
    (void)script.wait_until_due();
    CHECK(script.tick() == std::vector<std::string>{"blocked: 1"});
}

}  // namespace
}  // namespace muster::hooks
