#include "agent/features/hooks/start_joins.h"

#include <catch2/catch.hpp>
#include <chrono>
#include <string>
#include <vector>

#include "agent/features/hooks/filter.h"
#include "tests/unit/hooks/scheduler_script.h"
#include "tests/unit/hooks/support.h"

namespace muster::hooks {
namespace {

Spec handler_on(const char* name, const char* on) {
    Spec handler = hook(name);
    handler.on = *EventSet::parse(on);
    handler.serf = true;
    return handler;
}

TEST_CASE("start_joins: only a Serf handler that selects joins but not start gets them") {
    const history::Change start = change(history::Kind::Start, "n1");
    Spec handler = handler_on("h", GENERATE("member-join", "*"));
    CHECK(gets_start_as_joins(handler));
    CHECK(Filter::compile(handler, "n1")->matches(start));
    handler.serf = false;
    CHECK_FALSE(Filter::compile(handler, "n1")->matches(start));
    CHECK_FALSE(Filter::compile(handler_on("h", "member-failed,user"), "n1")->matches(start));
    CHECK_FALSE(gets_start_as_joins(handler_on("h", "member-join,start")));
}

TEST_CASE("start_joins: names the live members that have no join of their own") {
    using enum history::MemberState;
    const auto member = [](history::MemberState state, const char* ip = "10.0.0.2") {
        history::MemberEntry entry;
        entry.state = state;
        entry.endpoint = *Endpoint::parse(ip, 7946);
        return entry;
    };
    const history::MemberSnapshot at_start{{"failed", member(Alive)}, {"moved", member(Alive)},
                                           {"reaped", member(Alive)}, {"returned", member(Left)},
                                           {"stayed", member(Alive)}, {"suspect", member(Suspect)}};
    history::MemberSnapshot view{{"failed", member(Failed)}, {"moved", member(Alive, "10.0.0.9")},
                                 {"new", member(Alive)},     {"returned", member(Alive)},
                                 {"stayed", member(Alive)},  {"suspect", member(Suspect)}};
    view["stayed"].tags = encoded({{"role", "web"}});
    const Call call = call_of(start_joins(change(history::Kind::Start, "n1"), at_start, view));
    const Invocation invocation = make_invocation(call, handler_on("h", "*"), caller());
    CHECK(variables(invocation).at("SERF_EVENT") == "member-join");
    CHECK(invocation.input == "stayed\t10.0.0.2\tweb\trole=web\nsuspect\t10.0.0.2\t\t\n");
}

TEST_CASE("Scheduler: another handler's later event waits for the joins of a start") {
    using Started = std::vector<std::string>;
    SchedulerScript script({handler_on("add", "member-join"), handler_on("drop", "member-failed")});
    script.add("drop", 1, history::Kind::MemberFailed, "n1");
    script.add("add", 2, history::Kind::Start, "self");
    script.add("drop", 3, history::Kind::MemberFailed, "n2");
    script.pass(std::chrono::seconds(3));
    CHECK(script.tick() == Started{"add: 2", "drop: 1"});
    script.succeeds("drop: 1");
    CHECK(script.tick().empty());
    script.succeeds("add: 2");
    CHECK(script.tick() == Started{"drop: 3"});
}

TEST_CASE("Scheduler: a start that waits behind a user event delays no other handler") {
    using Started = std::vector<std::string>;
    SchedulerScript script(
        {handler_on("add", "member-join,user"), handler_on("drop", "member-failed")});
    script.add("add", 1, history::Kind::UserEvent, "deploy");
    script.add("add", 2, history::Kind::Start, "self");
    script.add("drop", 3, history::Kind::MemberFailed, "n2");
    script.pass(std::chrono::seconds(3));
    CHECK(script.tick() == Started{"add: 1", "drop: 3"});
    script.succeeds("add: 1");
    CHECK(script.tick() == Started{"add: 2"});
}

}  // namespace
}  // namespace muster::hooks
