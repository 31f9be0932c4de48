// Calls from one agent to another run at most once, and always end.
#include "agent/features/remote/driver/remote_driver.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using Catch::Matchers::Contains;
using remote::Response;

// Three hosts, of which the first calls the second.
struct Calls {
    Calls() {
        sim.start(3);
        sim.run_for(5s);
        sim.watch_features([this](HostId, const FeatureEffects& effects) {
            started.append_range(effects.remote_calls);
            replies.append_range(effects.remote_replies);
        });
    }
    void call(const Bytes& member, Duration timeout = 30s) {
        sim.call(0, &RemoteDriver::call, RequestId{7}, remote::Call{member, "request", timeout});
        sim.run_for(1s);
    }
    void finish() { sim.call(1, &RemoteDriver::finish, started.at(0).ticket, Bytes("result")); }
    const remote::Reply& only_reply() {
        sim.run_for(1min);
        REQUIRE(replies.size() == 1);
        return replies.front();
    }

    Sim sim{1};
    std::vector<remote::Incoming> started;
    std::vector<remote::Reply> replies;
};

TEST_CASE("Remote calls: a slow call starts once, and its result arrives") {
    Calls calls;
    calls.call(calls.sim.name(1));
    calls.sim.run_for(20s);
    calls.finish();
    CHECK(calls.only_reply().body == "result");
    REQUIRE(calls.started.size() == 1);
    CHECK(calls.started[0].from == calls.sim.name(0));
    CHECK(calls.started[0].body == "request");
}

TEST_CASE("Remote calls: a call whose outcome is unknown says so, and is not repeated") {
    Calls calls;
    calls.call(calls.sim.name(1), 10s);
    enum Fault : std::uint8_t { NeverFinishes, CablePulled, MemberRestarts };
    const Fault fault = GENERATE(NeverFinishes, CablePulled, MemberRestarts);
    CAPTURE(fault);
    if (fault == CablePulled)
        calls.sim.partition({0, 2}, {1});
    if (fault == MemberRestarts)
        calls.sim.restart(1);
    CHECK_THAT(calls.only_reply().error, Contains("may have received the request"));
    CHECK(calls.started.size() == 1);
}

TEST_CASE("Remote calls: a member that is unknown or has failed is not contacted") {
    Calls calls;
    calls.sim.kill(1);
    calls.sim.run_for(1min);
    const bool is_known = GENERATE(true, false);
    calls.call(is_known ? calls.sim.name(1) : "typo");
    CHECK_THAT(calls.only_reply().error, Contains(is_known ? "failed" : "no such member"));
}

TEST_CASE("Callee: a recorded request starts nothing, before or after a restart") {
    remote::Callee callee("n2", Random(1));
    std::vector<remote::Incoming> started;
    const TimePoint now{};
    const remote::Request first{"n2", "n1", 5};
    const remote::Request second{"n2", "n1", 5, callee.receive(now, first, started).ticket, "x"};
    CHECK(callee.receive(now, second, started).state == Response::State::Running);
    CHECK(callee.receive(now, second, started).state == Response::State::Running);
    callee.expire(now + remote::ticket_lifetime);
    remote::Callee restarted("n2", Random(2));
    for (remote::Callee* each : {&callee, &restarted}) {
        (void)each->receive(now, first, started);
        CHECK(each->receive(now, second, started).state == Response::State::Refused);
    }
    CHECK(started.size() == 1);
}

TEST_CASE("Callee: a request for the former owner of an address is refused") {
    remote::Callee callee("n2", Random(1));
    std::vector<remote::Incoming> started;
    CHECK(callee.receive({}, {"n3", "n1", 5}, started).state == Response::State::Refused);
}

TEST_CASE("Callee: a flood of requests for tickets does not displace a running call") {
    remote::Callee callee("n2", Random(1));
    std::vector<remote::Incoming> started;
    const remote::Request call{"n2", "n1", 5, callee.receive({}, {"n2", "n1", 5}, started).ticket};
    (void)callee.receive({}, call, started);
    for (std::size_t i = 0; i < 2 * remote::max_tickets; ++i)
        (void)callee.receive(TimePoint(1s), {"n2", "n9", i}, started);
    callee.finish(call.ticket, "result");
    CHECK(callee.receive(TimePoint(1s), call, started).body == "result");
}

}  // namespace
}  // namespace muster::sim
