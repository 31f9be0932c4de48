#include "agent/core/cluster/queries/internal_queries.h"

#include <catch2/catch.hpp>

#include "agent/core/cluster/wire/query_messages.h"
#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

using Kind = swim::WireEvent::Kind;

TEST_CASE("Internal queries: known names are delivered, and others depend on the muster tag") {
    const auto [name, filter, mark, heard] =
        GENERATE(table<BytesView, std::pair<Bytes, Bytes>, Bytes, bool>({
            {trace_query, known_query_filter(), "1", true},
            {trace_query, known_query_filter(), "1d", true},
            {"muster:later", known_query_filter(), "1", false},  // from a newer release
            {"muster:later", all_musterds_filter(), "1", true},
            {"muster:later", all_musterds_filter(), "", false},  // as on a Serf agent
            {beacon_query, known_query_filter(), "1", false},    // needs no response
        }));
    CAPTURE(name, filter.second, mark);
    Agent agent;
    agent.see(Kind::Join, "n2", 2);
    agent.cluster.wire_event(agent.now, wire(Kind::Update, "self"),
                             {endpoint(1), *encode_tags({{"muster", mark}}), {}}, agent.out);
    Bytes bytes;
    encode(TagFilter{filter.first, filter.second}, bytes);
    const Endpoint asker = endpoint(2);
    Query query;
    query.ip = asker.ip();
    query.port = asker.port();
    query.filters = {bytes};
    query.flags = query_wants_ack;
    query.ltime = 5;
    query.name = name;
    query.source = "n2";
    query.timeout = std::chrono::seconds(5);
    agent.from = endpoint(2);
    agent.receive(query);
    CHECK(agent.out.broadcasts.size() == 1);
    CHECK(agent.out.queries.size() == (heard ? 1 : 0));
    CHECK(agent.out.directs.size() == (heard ? 1 : 0));  // the ack
    if (heard)
        CHECK(agent.out.queries[0].from == endpoint(2));
}

TEST_CASE("Internal queries: a beacon advances the query clock but not the saved clock") {
    Agent agent;
    const Endpoint source = endpoint(2);
    const auto receive = [&](BytesView name, LamportTime ltime) {
        Query query;
        query.ip = source.ip();
        query.port = 7946;
        query.ltime = ltime;
        query.name = name;
        agent.receive(query);
        return agent.cluster.clocks().query;
    };
    CHECK(receive("load", 5) == 5);
    CHECK(receive(beacon_query, 9) == 5);
    CHECK(agent.cluster.query_time() == 10);
    // An ordinary query that arrives late advances the saved clock to its own time.
    CHECK(receive("load", 7) == 7);
    CHECK(receive(beacon_query, 10) == 7);
    // A peer's clock beyond the last beacon may be due to ordinary queries, so it is saved.
    PushPull state;
    state.query_ltime = 11;
    agent.merge(state);
    CHECK(agent.cluster.clocks().query == 7);
    state.query_ltime = 20;
    agent.merge(state);
    CHECK(agent.cluster.clocks().query == 19);
}
