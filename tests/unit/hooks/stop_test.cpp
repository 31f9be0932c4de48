// Which runs a stopping agent starts.
#include "tests/unit/hooks/scheduler_script.h"

namespace muster::hooks {
namespace {

using history::Kind;
using namespace std::chrono_literals;

// Lets each run take `length`, and returns those that start.
std::vector<std::string> drain_at_stop(SchedulerScript& script, Duration length) {
    std::vector<std::string> all;
    for (auto started = script.tick(); !started.empty(); started = script.tick()) {
        all.push_back(started.front());
        script.pass(length);
        script.succeeds(started.front());
    }
    return all;
}

TEST_CASE("Scheduler: a stop starts the runs that fit into its grace, and keeps the others") {
    const auto [length, least] = GENERATE(
        table<Duration, std::size_t>({{10ms, 100}, {100ms, 45}, {1s, 4}, {2s, 2}, {3s, 1}}));
    const Kind kind = GENERATE(Kind::UserEvent, Kind::MemberFailed, Kind::ServiceDown);
    SchedulerScript script({hook("h")});
    for (std::uint64_t seq = 1; seq <= 100; ++seq)
        script.add("h", seq, kind, "n" + std::to_string(seq % 3));
    script.hurry();
    const std::size_t runs = drain_at_stop(script, length).size();
    CHECK(runs >= least);
    CHECK(length * static_cast<int>(runs) < stop_grace);
    CHECK(script.status("h").waiting == 100 - runs);
    CHECK(script.status("h").skipped == 0);
}

TEST_CASE("Scheduler: a slow hook gets only the events of the stop, and leader-lost first") {
    Spec spec = hook("h");
    spec.serf = GENERATE(false, true);
    SchedulerScript script({spec});
    script.add("h", 1, Kind::UserEvent, "deploy");
    REQUIRE(drain_at_stop(script, 1min).size() == 1);
    script.add("h", 2, Kind::UserEvent, "deploy");
    script.add("h", 3, Kind::MemberFailed, "other");
    script.add("h", 4, Kind::LeaderAcquired, "self");
    script.add("h", 5, Kind::LeaderLost, "self");
    script.add("h", 6, Kind::MemberLeave, "self");
    // The leave counts as a part of the stop.
    if (GENERATE(false, true) || spec.serf)
        script.hurry();
    else
        script.conditions.is_leaving = true;
    CHECK(drain_at_stop(script, 1s) == std::vector<std::string>{"h: 4", "h: 5", "h: 6"});
}

TEST_CASE(
    "Scheduler: a slow hook learns of its host's leave from the rings, but not of a restart") {
    SchedulerScript script({hook("h")});
    script.add("h", 1, Kind::Start, "self");
    REQUIRE(drain_at_stop(script, 1min).size() == 1);
    script.conditions.is_leaving = GENERATE(false, true);
    script.add("h", 2, Kind::UserEvent, "deploy");
    script.add("h", 3, Kind::Ring, "default");
    script.hurry();
    using Runs = std::vector<std::string>;
    CHECK(drain_at_stop(script, 1s) == (script.conditions.is_leaving ? Runs{"h: 3"} : Runs()));
}

TEST_CASE("Scheduler: a long queue of quick runs does not crowd out leader-lost") {
    SchedulerScript script({hook("h")});
    for (std::uint64_t seq = 1; seq <= 100; ++seq)
        script.add("h", seq, Kind::UserEvent, "deploy");
    script.add("h", 101, Kind::LeaderLost, "self");
    script.hurry();
    CHECK(drain_at_stop(script, 100ms).at(0) == "h: 101");
}

TEST_CASE("Scheduler: a run in progress shows a stopping agent that the hook is slow") {
    Spec spec = hook("h");
    spec.concurrency = 2;
    SchedulerScript script({spec});
    script.add("h", 1, Kind::UserEvent, "a");
    REQUIRE(script.tick().size() == 1);
    const bool is_slow = GENERATE(false, true);
    script.pass(is_slow ? 10s : 1s);
    script.hurry();
    script.add("h", 2, Kind::UserEvent, "b");
    CHECK(script.tick().empty() == is_slow);
}

}  // namespace
}  // namespace muster::hooks
