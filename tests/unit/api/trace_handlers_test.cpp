// The `trace` and `traces` commands.
#include "agent/core/cluster/queries/trace.h"
#include "agent/frontends/api/protocol/trace.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

namespace {

using Kind = cluster::QueryReply::Kind;

struct World {
    World() {
        backend.name = "n1";
        backend.add("n1", "10.0.0.1:7946", {{"muster", "1"}});
        backend.add("n2", "10.0.0.2:7946", {{"muster", "1d"}});
        backend.add("n3", "10.0.0.3:7946", {{"muster", "1"}});
        backend.add("s1", "10.0.0.4:7946", {{"role", "web"}});
    }
    void answer(std::size_t query, const Bytes& member, const Bytes& from, Duration held) {
        backend.answer(query, Kind::Response, member, cluster::encode_trace({from, held}));
    }

    FakeBackend backend;
};

}  // namespace

TEST_CASE("trace: sends a query that excludes Serf agents, and returns a tree") {
    World world;
    TestSession conn(world.backend);
    CHECK(conn.send("{\"Command\":\"trace\",\"Seq\":3,\"Timeout\":1000000000}\n").empty());
    REQUIRE(world.backend.queries.size() == 1);
    const cluster::QueryRequest& asked = world.backend.queries[0].wanted;
    CHECK(asked.name == "muster:trace");
    CHECK(asked.filter_tags == std::vector<std::pair<Bytes, Bytes>>{{"muster", "^-$"}});
    CHECK(asked.timeout == 1s);
    world.backend.clock += 5ms;
    world.answer(0, "n2", "n1", 4ms);
    CHECK(conn.take_output().empty());
    world.backend.clock += 1ms;
    world.answer(0, "n3", "s1", 0ms);
    CHECK(
        conn.take_output() ==
        "{\"Seq\":3,\"Error\":\"\",\"Members\":["
        "{\"After\":0,\"BySerf\":false,\"Depth\":0,\"From\":null,\"Member\":\"n1\",\"Sending\":1},"
        "{\"After\":1000000,\"BySerf\":false,\"Depth\":1,\"From\":\"n1\",\"Member\":\"n2\","
        "\"Sending\":1},"
        "{\"After\":6000000,\"BySerf\":true,\"Depth\":1,\"From\":\"s1\",\"Member\":\"n3\","
        "\"Sending\":1}],\"Time\":100000000000}\n");
    // A read-only client may fetch the stored trace.
    Access reader = TestSession::full_access();
    reader.may_change = false;
    reader.denial = "only root";
    TestSession other(conn, reader);
    CHECK_THAT(other.send("{\"Command\":\"traces\"}\n"),
               Contains("\"Traces\":[{\"Members\":[{\"After\":0,") && Contains("\"s1\""));
    CHECK(other.send("{\"Command\":\"trace\"}\n") ==
          "{\"Seq\":0,\"Error\":\"permission denied: only root\"}\n");
}

TEST_CASE("trace: retries a member once, then reports it as silent") {
    World world;
    TestSession conn(world.backend);
    conn.send("{\"Command\":\"trace\"}\n");
    world.answer(0, "n2", "n1", 0ms);
    world.backend.answer(0, Kind::Done);
    REQUIRE(world.backend.queries.size() == 2);
    CHECK(world.backend.queries[1].wanted.filter_nodes == std::vector<Bytes>{"n3"});
    CHECK(world.backend.queries[1].wanted.filter_tags.size() == 1);
    CHECK(conn.take_output().empty());
    SECTION("the member responds to the retry") {
        world.answer(1, "n3", "n2", 0ms);
        CHECK_THAT(conn.take_output(), Contains("\"Member\":\"n3\",\"Sending\":2}"));
    }
    SECTION("the member stays silent") {
        world.backend.answer(1, Kind::Done);
        CHECK_THAT(conn.take_output(),
                   Contains("{\"After\":null,\"BySerf\":false,\"Depth\":1,\"From\":"
                            "null,\"Member\":\"n3\",\"Sending\":1}"));
    }
}

TEST_CASE("trace: a failed request returns the reason and stores nothing") {
    World world;
    world.backend.error = "too many queries";
    TestSession conn(world.backend);
    CHECK(conn.send("{\"Command\":\"trace\"}\n") == "{\"Seq\":0,\"Error\":\"too many queries\"}\n");
    CHECK_THAT(conn.send("{\"Command\":\"trace\",\"Timeout\":-1}\n"), Contains("timeout"));
    CHECK(conn.send("{\"Command\":\"traces\"}\n") == "{\"Seq\":0,\"Error\":\"\",\"Traces\":[]}\n");
}

TEST_CASE("trace: the only member replies at once without a query") {
    FakeBackend backend;
    backend.add(backend.name, "10.0.0.1:7946", {{"muster", "1"}});
    TestSession conn(backend);
    CHECK_THAT(conn.send("{\"Command\":\"trace\"}\n"), Contains("\"Members\":[{\"After\":0,"));
    CHECK(backend.queries.empty());
}

TEST_CASE("trace: stores a few traces, newest first, and fewer for large clusters") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    // Traces a cluster of this size, in which no other member responds.
    const auto trace = [&](int members) {
        backend.clock += 1s;
        backend.table.clear();
        backend.add(backend.name, "10.0.0.1:7946", {{"muster", "1"}});
        for (int i = 1; i < members; ++i)
            backend.add("m" + std::to_string(i), "10.0.0.2:7946", {{"muster", "1"}});
        conn.send(request("trace", 2, TraceRequest{}));
        for (int attempt = 0; members > 1 && attempt < 2; ++attempt)
            backend.answer(backend.queries.size() - 1, Kind::Done);
    };
    const auto kept = [&] {
        const auto objects = objects_in(conn.send(request("traces", 3)));
        const Result<TracesReply> reply = commands::traces.decode_reply(objects.at(1));
        REQUIRE(reply);
        return reply->traces;
    };
    for (int i = 0; i < 20; ++i)
        trace(10);
    CHECK(kept().size() == 8);
    CHECK(kept().at(0).wall_ns == backend.wall_time(backend.clock));
    CHECK(kept().at(0).members.size() == 10);
    // All traces but the newest may have 4,096 members in total.
    for (int i = 0; i < 3; ++i)
        trace(2100);
    CHECK(kept().size() == 2);
    trace(4097);
    trace(1);
    CHECK(kept().size() == 1);
}
