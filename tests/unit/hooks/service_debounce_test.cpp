// Tests `debounce` in a hook on service events.
#include <catch2/catch.hpp>

#include "tests/unit/hooks/scheduler_script.h"

namespace muster::hooks {
namespace {

using history::Kind;
using namespace std::chrono_literals;
using Runs = std::vector<std::string>;

Spec debounced_hook(const char* on = "service-up, service-down") {
    Spec debounced = hook("h");
    debounced.on = *EventSet::parse(on);
    debounced.debounce = 2s;
    return debounced;
}

void add_instance_event(SchedulerScript& script, std::uint64_t seq, Kind kind,
                        const std::string& member, const std::string& instance = "web") {
    history::Delivery delivery = script.delivery("h", seq, kind, member);
    delivery.details = instance.empty() ? "" : member + ":" + instance + " " + instance;
    script.add(delivery);
}

TEST_CASE("Scheduler: debounce runs a burst of service events once, when it has ended") {
    SchedulerScript script({debounced_hook()});
    for (std::uint64_t seq = 1; seq <= 4; ++seq) {
        script.pass(1s);
        CHECK(script.tick().empty());
        add_instance_event(script, seq, Kind::ServiceUp, "n" + std::to_string(seq));
    }
    CHECK(script.wait_until_due() == 2s);
    CHECK(script.tick() == Runs{"h: 1 2 3 4"});
}

TEST_CASE("Scheduler: debounce keeps the last event of each instance") {
    SchedulerScript script({debounced_hook()});
    add_instance_event(script, 1, Kind::ServiceDown, "n1");
    add_instance_event(script, 2, Kind::ServiceDown, "n1", "db");
    add_instance_event(script, 3, Kind::ServiceDown, "n2");
    add_instance_event(script, 4, Kind::ServiceUp, "n1");
    CHECK(script.outcomes() == Runs{"h 1 done"});
    (void)script.wait_until_due();
    CHECK(script.tick() == Runs{"h: 2 3"});
    script.succeeds("h: 2 3");
    CHECK(script.tick() == Runs{"h: 4"});
    script.succeeds("h: 4");
    script.check_ends();
}

TEST_CASE("Scheduler: debounce drops no service event whose instance is unknown after a restart") {
    SchedulerScript script({debounced_hook()});
    add_instance_event(script, 1, Kind::ServiceDown, "n1", "");
    add_instance_event(script, 2, Kind::ServiceUp, "n1", "");
    CHECK(script.outcomes().empty());
    (void)script.wait_until_due();
    CHECK(script.tick() == Runs{"h: 1"});
}

TEST_CASE(
    "Scheduler: an instance that keeps flapping delays other service events only for a while") {
    SchedulerScript script({debounced_hook()});
    add_instance_event(script, 1, Kind::ServiceDown, "n1");
    Runs runs;
    std::uint64_t seq = 1;
    for (Duration waited{}; waited < max_service_burst + 2s; waited += 1s) {
        CHECK(runs.empty());
        add_instance_event(script, ++seq, Kind::ServiceUp, "n2");
        script.pass(1s);
        runs = script.tick();
    }
    CHECK(runs == Runs{"h: 1"});
}

TEST_CASE("Scheduler: beside member events, debounce leaves each service event its own run") {
    SchedulerScript script({debounced_hook("member-join, service-up")});
    add_instance_event(script, 1, Kind::ServiceUp, "n1");
    add_instance_event(script, 2, Kind::ServiceUp, "n2");
    CHECK(script.tick() == Runs{"h: 1"});
}

}  // namespace
}  // namespace muster::hooks
