// Tests receiving, delivering, rebroadcasting and sending user events through Cluster.
#include <catch2/catch.hpp>

#include "agent/core/cluster/wire/query_messages.h"
#include "tests/unit/cluster/support.h"
#include "tests/unit/cluster/vectors.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

namespace {

Config at_once() {
    Config config;
    config.user_coalesce_period = 0s;
    return config;
}

// "user:name:ltime", as the vectors write it.
Strings delivered_events(const Output& out) {
    Strings all;
    for (const IncomingEvent& event : out.user_events)
        all.push_back("user:" + event.name + ":" + std::to_string(event.ltime));
    return all;
}

// Returns a peer's push/pull state with one event.
PushPull state_with(LamportTime ltime, BytesView name, BytesView payload = "") {
    PushPull state;
    state.slots = 512;
    state.event_ltime = ltime + 1;
    state.events = {{static_cast<std::size_t>(ltime % 512), ltime, {{name, payload}}}};
    return state;
}

}  // namespace

TEST_CASE("User events: delivery and rebroadcast match Serf") {
    const auto& vector = vectors().at("user_events").at("sequence");
    Config config = at_once();
    config.event_buffer = vector.at("buffer");
    Agent agent(config);
    for (const auto& step : vector.at("steps")) {
        INFO(step);
        const Bytes name = step.at("name");
        const Bytes payload = step.at("payload");
        agent.receive(UserEvent{false, step.at("ltime"), name, payload});
        CHECK(delivered_events(agent.out) == step.at("delivered").get<Strings>());
        CHECK(agent.out.broadcasts.size() == (step.at("rebroadcast").get<bool>() ? 1 : 0));
        CHECK(agent.cluster.event_time() == step.at("event_clock_after"));
    }
}

TEST_CASE("User events: events before the minimum time are not delivered") {
    const auto& vector = vectors().at("user_events").at("min_time");
    Agent agent(at_once());
    PushPull state;
    state.event_ltime = vector.at("event_min_time");
    agent.merge(state, /*join_of_ours=*/true);
    for (const auto& step : vector.at("steps")) {
        INFO(step);
        agent.receive(UserEvent{false, step.at("ltime"), "a", {}});
        CHECK(delivered_events(agent.out) == step.at("delivered").get<Strings>());
        CHECK(agent.out.broadcasts.size() == (step.at("rebroadcast").get<bool>() ? 1 : 0));
    }
}

TEST_CASE("User events: an event is delivered with its payload and rebroadcast unchanged") {
    Agent agent(at_once());
    const Bytes message = encoded(UserEvent{true, 7, "deploy", "v1"}) + "trailing";
    agent.receive_bytes(message);
    REQUIRE(agent.out.user_events.size() == 1);
    CHECK(agent.out.user_events[0].ltime == 7);
    CHECK(agent.out.user_events[0].name == "deploy");
    CHECK(agent.out.user_events[0].payload == "v1");
    CHECK(agent.out.user_events[0].coalesce);
    REQUIRE(agent.out.broadcasts.size() == 1);
    CHECK(agent.out.broadcasts[0].message == message);
    CHECK(agent.out.broadcasts[0].tier == Tier::Event);
}

TEST_CASE("User events: an absent and an empty payload are the same event") {
    Agent agent(at_once());
    agent.receive(UserEvent{false, 7, "deploy", std::nullopt});
    agent.receive(UserEvent{false, 7, "deploy", ""});
    CHECK(agent.out.user_events.empty());
}

TEST_CASE("User events: an event from a push/pull is delivered once and not rebroadcast") {
    Agent agent(at_once());
    agent.merge(state_with(7, "deploy", "v1"));
    CHECK(delivered_events(agent.out) == Strings{"user:deploy:7"});
    CHECK(agent.out.broadcasts.empty());
    agent.merge(state_with(7, "deploy", "v1"));
    CHECK(delivered_events(agent.out).empty());
    agent.receive(UserEvent{true, 7, "deploy", "v1"});
    CHECK(delivered_events(agent.out).empty());
    CHECK(agent.out.broadcasts.empty());
}

TEST_CASE("User events: events that predate the join are not delivered") {
    Agent agent(at_once());
    agent.merge(state_with(7, "deploy"), /*join_of_ours=*/true);
    CHECK(delivered_events(agent.out).empty());
}

TEST_CASE("User events: a local event is timestamped, delivered locally and broadcast") {
    Agent agent(at_once());
    agent.receive(UserEvent{false, 41, "before", {}});
    agent.out.clear();
    REQUIRE(agent.cluster.user_event(agent.now, 9, "deploy", "v1", true, agent.out));
    CHECK(delivered_events(agent.out) == Strings{"user:deploy:42"});
    REQUIRE(agent.out.broadcasts.size() == 1);
    CHECK(agent.out.broadcasts[0].message == encoded(UserEvent{true, 42, "deploy", "v1"}));
    CHECK(agent.out.broadcasts[0].tier == Tier::Event);
    REQUIRE(agent.out.done.size() == 1);
    CHECK(agent.out.done[0].request == 9);
    CHECK(agent.out.done[0].ltime == 42);
    CHECK(agent.out.done[0].error.empty());
    CHECK(agent.cluster.event_time() == 43);
    // It comes back by gossip.
    agent.receive(UserEvent{true, 42, "deploy", "v1"});
    CHECK(delivered_events(agent.out).empty());
}

TEST_CASE("User events: an oversized local event is rejected without side effects") {
    Agent agent(at_once());
    agent.out.clear();
    const Result<void> result =
        agent.cluster.user_event(agent.now, 9, "deploy", Bytes(600, 'x'), false, agent.out);
    REQUIRE(!result);
    CHECK(result.error().text ==
          "user event exceeds configured limit of 512 bytes before encoding");
    CHECK(agent.out.broadcasts.empty());
    CHECK(agent.out.done.empty());
    CHECK(agent.cluster.event_time() == 1);
}

TEST_CASE("User events: sending fails once the clock reaches its maximum") {
    Agent agent(at_once());
    PushPull state;
    state.event_ltime = max_lamport_time - 1;
    agent.merge(state, /*join_of_ours=*/true);
    agent.receive(UserEvent{false, max_lamport_time - 1, "far", {}});
    const Result<void> result =
        agent.cluster.user_event(agent.now, 9, "deploy", "", false, agent.out);
    REQUIRE(!result);
    CHECK(result.error().text ==
          "cannot send the user event: the cluster's event clock has reached its maximum");
}

TEST_CASE("User events: a coalesced burst delivers only its last event") {
    Agent agent;
    agent.receive(UserEvent{true, 1, "deploy", "v1"});
    CHECK(agent.out.user_events.empty());
    CHECK(agent.out.broadcasts.size() == 1);
    agent.receive(UserEvent{true, 2, "deploy", "v2"});
    CHECK(agent.out.broadcasts.size() == 1);
    agent.pass(1s);
    CHECK(delivered_events(agent.out) == Strings{"user:deploy:2"});
}
