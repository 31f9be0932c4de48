// The C++ client's ring, against a fake agent whose members change.
#include "agent/client/muster/client.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace std::chrono_literals;
using cli::Agent;
using client::LiveRing;
using client::Ring;

namespace {

// Adds ring members at `at`, which must increase with each call. Call in the agent's loop or before
// it starts.
void add_ring_members(Agent& agent, TimePoint at, std::initializer_list<BytesView> names) {
    for (const BytesView name : names) {
        agent.backend.ring_views.update_member(at, name, ring::Eligibility::Eligible, {},
                                               /*drained=*/false);
    }
    std::vector<ring::Change> ring_changes;
    agent.backend.ring_views.tick(at + 1s, ring_changes);
}

}  // namespace

TEST_CASE("client::LiveRing: follows the agent's ring across a restart") {
    Agent agent;
    add_ring_members(agent, TimePoint(1s), {"n1"});
    agent.start();
    const LiveRing live("default", {.socket = agent.config.path});
    const Ring first = live.now();
    CHECK(first.owner("user:42") == "n1");
    CHECK(first.is_mine("user:42"));
    agent.later([&] {
        add_ring_members(agent, TimePoint(3s), {"n2", "n3"});
        agent.restart();
    });
    const std::optional<Ring> second = live.changed(first, 20s);
    REQUIRE(second);
    CHECK(second->owners("user:42", 3) == std::vector<std::string>{"n2", "n3", "n1"});
    CHECK(second->fingerprint() != first.fingerprint());
    CHECK(first.owner("user:42") == "n1");
}

TEST_CASE("client::LiveRing: drops this host without its agent, but not in a quick restart") {
    Agent agent;
    add_ring_members(agent, TimePoint(1s), {"n1", "n2"});
    agent.start();
    const LiveRing live("default", {.socket = agent.config.path});
    const Ring both = live.now();
    REQUIRE(both.self() == "n1");
    agent.later([&] { agent.restart(); });
    CHECK_FALSE(live.changed(both, 6s));
    agent.later([&] { agent.stop(); });
    const std::optional<Ring> others = live.changed(both, 60s);
    REQUIRE(others);
    CHECK(others->owners("user:42", 2) == std::vector<std::string>{"n2"});
}

TEST_CASE("client::LiveRing: an empty name selects the default ring") {
    Agent agent;
    ring::RingConfig jobs;
    jobs.name = "jobs";
    jobs.filter = {{"role", "nobody"}};
    agent.backend.ring_views = ring::Rings({jobs}, TimePoint{});
    add_ring_members(agent, TimePoint(1s), {"n1"});
    agent.start();
    CHECK(LiveRing("", {.socket = agent.config.path}).now().owner("user:42") == "n1");
}

TEST_CASE("client::LiveRing: throws at once for an unknown ring") {
    Agent agent;
    agent.start();
    CHECK_THROWS_WITH(LiveRing("web", {.socket = agent.config.path}),
                      Catch::Matchers::Contains("there is no ring 'web'"));
}
