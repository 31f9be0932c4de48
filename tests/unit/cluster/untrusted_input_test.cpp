// Input from a hostile or faulty peer must have a bounded cost and no lasting effect.
#include <catch2/catch.hpp>

#include "agent/core/cluster/queries/query_filters.h"
#include "agent/core/cluster/wire/query_messages.h"
#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

namespace {

Query untrusted_query(LamportTime ltime, std::uint32_t id) {
    static const Endpoint from = endpoint(77);
    Query query;
    query.ip = from.ip();
    query.port = from.port();
    query.id = id;
    query.ltime = ltime;
    query.name = "load";
    query.source = "asker";
    query.timeout = 5s;
    return query;
}

// Delivers a message and returns the resulting broadcasts.
std::vector<Broadcast> rebroadcasts_of(Agent& agent, const Bytes& message) {
    agent.receive_bytes(message);
    return agent.out.broadcasts;
}

}  // namespace

TEST_CASE("Untrusted input: the cost of tag regexes per second is bounded") {
    Agent agent;
    QueryRequest costly;
    costly.filter_tags = {{"role", "(?i:\\p{Greek}{40})?"}};
    const std::vector<Bytes> filters = *encode_filters(costly);
    std::uint32_t id = 0;
    const auto count_delivered = [&] {
        std::size_t all = 0;
        for (int i = 0; i < 1000; ++i) {
            ++id;
            Query query = untrusted_query(5 + id / 500, id);
            query.filters = {filters.begin(), filters.end()};
            agent.receive(query);
            all += agent.out.queries.size();
        }
        return all;
    };
    const std::size_t at_first = count_delivered();
    CHECK(at_first > 20);
    CHECK(at_first < 500);
    CHECK(count_delivered() == 0);
    REQUIRE(agent.out.notices.size() == 1);
    CHECK_THAT(agent.out.notices[0].text, Catch::Contains("was ignored: too many recent queries"));
    agent.receive(untrusted_query(50, 1));  // has no regex
    CHECK(agent.out.queries.size() == 1);
    agent.pass(1s);
    CHECK(count_delivered() > 20);
}

TEST_CASE("Untrusted input: oversized names and messages are rejected") {
    Agent agent;
    Query query = untrusted_query(5, 1);
    const Bytes name(256, 'n');
    query.source = name;
    const Bytes payload(70000, 'x');
    Query large = untrusted_query(5, 2);
    large.payload = payload;
    const Bytes answer = encoded(QueryResponse{0, name, 1, 1, "x"});
    for (const Bytes& message : {encoded(query), encoded(large), answer}) {
        agent.receive_bytes(message);
        CHECK(agent.out.rejected.size() == 1);
        CHECK(agent.out.queries.empty());
        CHECK(agent.out.broadcasts.empty());
    }
}

TEST_CASE("Untrusted input: a huge clock jump is accepted only during this node's own join") {
    constexpr LamportTime far = LamportTime{1} << 63U;
    Agent a;
    CHECK(rebroadcasts_of(a, encoded(UserEvent{true, far, "x", {}})).empty());
    CHECK(rebroadcasts_of(a, encoded(untrusted_query(far, 1))).empty());
    CHECK(rebroadcasts_of(a, encoded(Join{far, "n"})).empty());
    PushPull state;
    state.ltime = state.event_ltime = state.query_ltime = far;
    a.merge(state, /*join_of_ours=*/false);
    CHECK(a.cluster.event_time() == 1);
    CHECK(a.cluster.query_time() == 1);
    CHECK(a.cluster.member_time() == 1);
    Bytes bytes;
    encode(state, bytes);
    a.cluster.skip_past_events(bytes);
    CHECK(rebroadcasts_of(a, encoded(UserEvent{true, 5, "x", {}})).size() == 1);
    a.merge(state, /*join_of_ours=*/true);
    CHECK(a.cluster.event_time() == far);
    CHECK(rebroadcasts_of(a, encoded(UserEvent{true, far + 9, "x", {}})).size() == 1);
    CHECK(rebroadcasts_of(a, encoded(untrusted_query(far + 9, 1))).size() == 1);
    CHECK(rebroadcasts_of(a, encoded(Join{far + 9, "n"})).size() == 1);
}

TEST_CASE("Untrusted input: an oversized event is dropped from both gossip and push/pull") {
    Config config;
    config.user_coalesce_period = Duration::zero();
    Agent agent(config);
    const Bytes largest(user_event_size_ceiling - 1, 'x');
    const Bytes larger = largest + "x";
    agent.receive(UserEvent{false, 5, "e", larger});
    CHECK(agent.out.user_events.empty());
    CHECK(agent.out.broadcasts.empty());
    PushPull state;
    state.slots = 512;
    state.events = {{6, 6, {{"e", larger}}}, {7, 7, {{"e", largest}}}};
    agent.merge(state);
    REQUIRE(agent.out.user_events.size() == 1);
    CHECK(agent.out.user_events[0].ltime == 7);
}
