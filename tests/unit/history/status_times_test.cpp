#include "agent/features/history/status_times.h"

#include <catch2/catch.hpp>

#include "swim/base/startup.h"

namespace muster::history {
namespace {

// The agent starts at Unix time 1000 s. "n1" has been alive for 400 s.
struct RestartedTimes {
    using Event = MemberEvent::Kind;
    static constexpr Duration second = std::chrono::seconds(1);

    RestartedTimes() {
        recorded["n1"].since_ns = (600 * second).count();
        recorded["future"].since_ns = (2000 * second).count();
        recorded["gone"].state = MemberState::Failed;
        recorded["gone"].since_ns = (700 * second).count();
        times.restore(start, (1000 * second).count(), recorded, /*has_rebooted=*/false);
    }
    void observe(Duration uptime, Event kind) {
        MemberEvent event{};
        event.kind = kind;
        event.name = "n1";
        times.observe(start + uptime, event);
    }

    const TimePoint start{50 * second};
    MemberSnapshot recorded;
    StatusTimes times;
};

TEST_CASE_METHOD(RestartedTimes, "StatusTimes: a member keeps its time until its status changes") {
    observe(second, Event::Join);
    observe(20 * second, Event::Update);
    CHECK(times.since("n1", MemberState::Alive) == start - 400 * second);
    CHECK_FALSE(times.since("future", MemberState::Alive));
}

TEST_CASE_METHOD(RestartedTimes, "StatusTimes: a member that was away gets the node's time") {
    SECTION("it leaves and returns within the start-up period") {
        observe(second, Event::Join);
        observe(2 * second, Event::Leave);
        observe(3 * second, Event::Join);
        CHECK_FALSE(times.since("n1", MemberState::Alive));
    }
    SECTION("it is reached only after that period") {
        observe(startup_period, Event::Join);
        CHECK_FALSE(times.since("n1", MemberState::Alive));
    }
}

TEST_CASE_METHOD(RestartedTimes, "StatusTimes: a reboot restarts only the times of live members") {
    times.restore(start, (1000 * second).count(), recorded, /*has_rebooted=*/true);
    observe(second, Event::Join);
    CHECK(times.since("n1", MemberState::Alive) == start);
    CHECK(times.since("gone", MemberState::Failed) == start - 300 * second);
}

TEST_CASE_METHOD(RestartedTimes, "StatusTimes: an unreached member has the time of its record") {
    CHECK_FALSE(times.since("n1", MemberState::Failed));
    times.observe_inferred_failure(start + startup_period, "n1");
    CHECK(times.since("n1", MemberState::Failed) == start + startup_period);
    observe(20 * second, Event::Join);
    CHECK_FALSE(times.since("n1", MemberState::Alive));
}

TEST_CASE_METHOD(RestartedTimes, "StatusTimes: a suspicion and its end are changes of status") {
    observe(20 * second, Event::Suspect);
    CHECK(times.since("n1", MemberState::Suspect) == start + 20 * second);
    observe(22 * second, Event::Cleared);
    CHECK(times.since("n1", MemberState::Alive) == start + 22 * second);
    observe(30 * second, Event::Failed);
    observe(40 * second, Event::Join);
    CHECK_FALSE(times.since("n1", MemberState::Alive));
}

}  // namespace
}  // namespace muster::history
