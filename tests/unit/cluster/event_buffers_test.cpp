#include "agent/core/cluster/user_events/event_buffers.h"

#include <catch2/catch.hpp>

#include "agent/core/cluster/cluster.h"
#include "tests/unit/cluster/vectors.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

namespace {

Query query_at(LamportTime ltime, std::uint32_t id, std::uint32_t flags = 0) {
    Query query;
    query.ltime = ltime;
    query.id = id;
    query.flags = flags;
    return query;
}

template <class Message>
Bytes bytes_of(const Message& message) {
    Bytes bytes;
    encode(message, bytes);
    return bytes;
}

struct ClusterFixture {
    Cluster cluster{Config{}, "self", /*has_seeds=*/false, Random(1)};
    Output out;
    ClusterFixture() { cluster.start(TimePoint{}, out); }

    std::vector<Broadcast> receive(BytesView message) {
        out.clear();
        cluster.user_message(TimePoint{}, Endpoint(), message, out);
        return out.broadcasts;
    }
    void merge(const PushPull& state, bool join_of_ours) {
        out.clear();
        cluster.merge_user_state(TimePoint{}, bytes_of(state), join_of_ours, out);
    }
    // Returns the state that a push/pull would send. It points into `keep`.
    PushPull local_state(Bytes& keep, swim::Scratch& scratch) const {
        keep.clear();
        cluster.user_state(keep);
        return *decode_push_pull(keep, scratch);
    }
};

}  // namespace

TEST_CASE("EventBuffers: queries are rebroadcast as in Serf") {
    const auto& vector = vectors().at("queries");
    EventBuffers buffers(vector.at("buffer"), vector.at("buffer"));
    for (const auto& step : vector.at("steps")) {
        INFO(step);
        const std::uint32_t flags = step.at("flags");
        const bool news = buffers.receive(query_at(step.at("ltime"), step.at("id"), flags));
        const bool passed = news && (flags & query_is_not_rebroadcast) == 0;
        CHECK(passed == step.at("rebroadcast").get<bool>());
        CHECK(buffers.query_time() == step.at("query_clock_after"));
    }
}

TEST_CASE("EventBuffers: accepts any number of maximum-size events") {
    constexpr std::size_t buffer = 512;
    EventBuffers buffers(buffer, buffer);
    for (LamportTime ltime = 1; ltime <= 3 * buffer; ++ltime) {
        const Bytes payload(user_event_size_ceiling - 1, 'x');
        CHECK(buffers.receive(UserEvent{false, ltime, "e", payload}));
    }
}

TEST_CASE("Cluster: an event is rebroadcast once, unchanged, and included in push/pulls") {
    ClusterFixture a;
    const Bytes event = bytes_of(UserEvent{true, 7, "deploy", "v1"});
    const auto first = a.receive(event);
    REQUIRE(first.size() == 1);
    CHECK(first[0].tier == Tier::Event);
    CHECK(first[0].message == event);
    CHECK(a.receive(event).empty());
    CHECK(a.cluster.event_time() == 8);

    Bytes keep;
    swim::Scratch scratch;
    const PushPull sent_state = a.local_state(keep, scratch);
    CHECK(sent_state.event_ltime == 8);
    CHECK(sent_state.slots == Config{}.event_buffer);
    REQUIRE(sent_state.events.size() == 1);
    CHECK(sent_state.events[0].ltime == 7);
    REQUIRE(sent_state.events[0].events.size() == 1);
    CHECK(sent_state.events[0].events[0].name == "deploy");
    CHECK(sent_state.events[0].events[0].payload == "v1");
}

TEST_CASE("EventBuffers: an event that is too old for the buffer counts as missed once") {
    EventBuffers buffers(/*event_buffer=*/4, /*query_buffer=*/4);
    buffers.ignore_events_before(3);
    CHECK(buffers.receive(UserEvent{false, 9, "new", {}}));
    CHECK(buffers.take_missed_events() == 3);  // the times 3, 4 and 5
    CHECK_FALSE(buffers.receive(UserEvent{false, 5, "old", {}}));
    // These were already counted, were already received, or predate the join.
    CHECK_FALSE(buffers.receive(UserEvent{false, 5, "old", {}}));
    CHECK_FALSE(buffers.receive(UserEvent{false, 9, "new", {}}));
    CHECK_FALSE(buffers.receive(UserEvent{false, 2, "older", {}}));
    CHECK(buffers.take_missed_events() == 0);
}

TEST_CASE("Cluster: a query is rebroadcast in the query tier") {
    ClusterFixture a;
    Query query = query_at(3, 9);
    query.name = "load";
    const auto passed = a.receive(bytes_of(query));
    REQUIRE(passed.size() == 1);
    CHECK(passed[0].tier == Tier::Query);
    CHECK(a.cluster.query_time() == 4);
}

TEST_CASE("Cluster: events from a push/pull are buffered but not rebroadcast") {
    ClusterFixture a;
    PushPull state;
    state.slots = 512;
    state.event_ltime = 8;
    state.events = {{7, 7, {{"deploy", "v1"}}}};
    a.merge(state, /*join_of_ours=*/false);
    CHECK(a.out.broadcasts.empty());
    CHECK(a.receive(bytes_of(UserEvent{true, 7, "deploy", "v1"})).empty());
    CHECK(a.receive(bytes_of(UserEvent{true, 7, "deploy", "v2"})).size() == 1);
}

TEST_CASE("Cluster: events that predate the join are neither buffered nor rebroadcast") {
    ClusterFixture a;
    PushPull state;
    state.slots = 512;
    state.event_ltime = 8;
    state.events = {{7, 7, {{"deploy", "v1"}}}};
    a.merge(state, /*join_of_ours=*/true);
    Bytes keep;
    swim::Scratch scratch;
    CHECK(a.local_state(keep, scratch).events.empty());
    CHECK(a.receive(bytes_of(UserEvent{true, 7, "deploy", "v1"})).empty());
    CHECK(a.receive(bytes_of(UserEvent{true, 8, "deploy", "v1"})).size() == 1);
}

TEST_CASE("Cluster: ignores a malformed event, and events and queries at the maximum time") {
    ClusterFixture a;
    CHECK(a.receive(Bytes("\x03\x81\xa2XX")).empty());
    CHECK(a.out.rejected.size() == 1);
    CHECK(a.receive(bytes_of(UserEvent{true, max_lamport_time, "x", {}})).empty());
    CHECK(a.receive(bytes_of(query_at(max_lamport_time, 1))).empty());
    CHECK(a.cluster.event_time() == 1);
    CHECK(a.cluster.query_time() == 1);
}
