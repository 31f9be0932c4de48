// Merging a member's events, the order across Serf handlers, and interrupted attempts.
#include "agent/features/hooks/net_change.h"

#include <catch2/catch.hpp>

#include "agent/features/history/member_snapshot.h"
#include "tests/unit/hooks/scheduler_script.h"
#include "tests/unit/hooks/support.h"

namespace muster::hooks {
namespace {

using history::Kind;
using history::MemberState;
using Calls = std::vector<std::string>;
using namespace std::chrono_literals;

Spec serf_handler(const std::string& name, const char* on) {
    Spec made = hook(name);
    made.on = *EventSet::parse(on);
    made.serf = true;
    return made;
}

history::Change role_change(std::uint64_t seq, Kind kind, MemberState from, const char* before,
                            const char* after) {
    history::Change made = change(kind, "n1");
    made.seq = seq;
    made.from = from;
    made.to = MemberState::Alive;
    made.tags = encoded({{"role", after}});
    if (before != nullptr)
        made.tags_before = encoded({{"role", before}});
    return made;
}

Filter role_filter(const char* role) {
    Spec made = serf_handler("h", "*");
    made.tags = {{"role", role}};
    return *Filter::compile(made, "self");
}

TEST_CASE("net_changes: a join and an update are a join with the new tags") {
    const std::vector changes{role_change(1, Kind::MemberJoin, MemberState::None, nullptr, "web"),
                              role_change(2, Kind::MemberUpdate, MemberState::Alive, "web", "db")};
    const auto net = net_changes(changes, role_filter(".*"));
    REQUIRE(net.size() == 1);
    CHECK(net[0].kind == Kind::MemberJoin);
    CHECK(net[0].seq == 2);
    CHECK(net[0].from == MemberState::None);
    CHECK(net[0].tags == changes[1].tags);
    CHECK_FALSE(net[0].tags_before);
    CHECK(net_changes(changes, role_filter("web")).at(0).kind == Kind::MemberUpdate);
}

TEST_CASE("net_changes: merged updates keep the tags from before the first") {
    const auto net = net_changes({role_change(1, Kind::MemberUpdate, MemberState::Alive, "a", "b"),
                                  role_change(2, Kind::MemberUpdate, MemberState::Alive, "b", "c")},
                                 role_filter(".*"));
    CHECK(net.at(0).tags_before == encoded({{"role", "a"}}));
    CHECK(net.at(0).tags == encoded({{"role", "c"}}));
}

TEST_CASE("Filter: tags match before the change only for a member that was live") {
    const Filter web = role_filter("web");
    CHECK(web.matches(role_change(1, Kind::MemberUpdate, MemberState::Alive, "web", "db")));
    CHECK(web.matches(role_change(1, Kind::MemberUpdate, MemberState::Alive, "db", "web")));
    CHECK_FALSE(web.matches(role_change(1, Kind::MemberUpdate, MemberState::Alive, "db", "lb")));
    CHECK_FALSE(web.matches(role_change(1, Kind::MemberJoin, MemberState::Failed, "web", "db")));
}

TEST_CASE("fill_previous: a join of a member that is recorded as live is an update") {
    history::MemberEntry before;
    before.tags = encoded({{"role", "web"}});
    history::Change seen = role_change(1, Kind::MemberJoin, MemberState::None, nullptr, "db");
    history::fill_previous(&before, seen);
    CHECK(seen.kind == Kind::MemberUpdate);
    CHECK(seen.cause == history::cause_restart);
    CHECK(seen.tags_before == before.tags);
}

TEST_CASE("Scheduler: a member that returns with other tags or address is not skipped") {
    SchedulerScript script({serf_handler("h", "*")});
    script.add("h", 1, Kind::MemberJoin, "n1");
    script.pass(1s);
    script.succeeds(script.tick().at(0));
    script.add("h", 2, Kind::MemberFailed, "n1");
    history::Delivery moved = script.delivery("h", 3, Kind::MemberJoin, "n1");
    moved.details = "another address";
    script.add(moved);
    script.pass(1s);
    CHECK(script.tick() == Calls{"h: 2 3"});
}

TEST_CASE("Scheduler: Serf handlers run in event order for each member, without deadlock") {
    SchedulerScript script(
        {serf_handler("add", "member-join"), serf_handler("remove", "member-leave")});
    script.add("add", 1, Kind::MemberJoin, "n1");
    script.add("remove", 2, Kind::MemberLeave, "n1");
    script.add("remove", 3, Kind::MemberLeave, "n2");
    script.add("add", 4, Kind::MemberJoin, "n2");
    script.pass(1s);
    REQUIRE(script.tick() == Calls{"add: 1", "remove: 3"});
    script.succeeds("remove: 3");
    CHECK(script.tick().empty());
    script.succeeds("add: 1");
    CHECK(script.tick() == Calls{"add: 4", "remove: 2"});
}

TEST_CASE("Scheduler: an interrupted delivery runs three times, or as often as its retries allow") {
    const auto [serf, retries, allowed] =
        GENERATE(table<bool, unsigned, unsigned>({{true, 5, 3}, {false, 0, 3}, {false, 5, 6}}));
    Spec made = hook("h");
    made.serf = serf;
    made.retries = retries;
    SchedulerScript script({made});
    for (const unsigned seq : {1U, 2U}) {
        history::Delivery delivery = script.delivery("h", seq, Kind::UserEvent, "restart");
        delivery.attempts = allowed + 1 - seq;
        script.add(delivery);
    }
    CHECK(script.outcomes() == Calls{"h 1 dead " + std::to_string(allowed)});
    CHECK(script.tick() == Calls{"h: 2 (try " + std::to_string(allowed) + ")"});
}

}  // namespace
}  // namespace muster::hooks
