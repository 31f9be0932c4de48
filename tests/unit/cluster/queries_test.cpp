// Tests sending, receiving and responding to queries through Cluster.
#include "agent/core/cluster/queries/queries.h"

#include <catch2/catch.hpp>

#include "agent/core/cluster/wire/internal_messages.h"
#include "agent/core/cluster/wire/query_messages.h"
#include "tests/unit/cluster/support.h"
#include "tests/unit/cluster/vectors.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;
using nlohmann::json;

using Kind = swim::WireEvent::Kind;

namespace {

const Endpoint origin_address = endpoint(77);

Query remote_query(LamportTime ltime, std::uint32_t id, std::uint32_t flags = 0) {
    Query query;
    query.ip = origin_address.ip();
    query.port = origin_address.port();
    query.flags = flags;
    query.id = id;
    query.ltime = ltime;
    query.name = "load";
    query.payload = "now";
    query.source = "asker";
    query.timeout = 5s;
    return query;
}

// An agent "self" at 10.0.0.1 that knows "n2" to "n<count>" at 10.0.0.2 and up.
struct AgentWithOthers : Agent {
    explicit AgentWithOthers(std::uint8_t count, const Config& settings = {}) : Agent(settings) {
        for (std::uint8_t i = 2; i <= count; ++i)
            see(Kind::Join, "n" + std::to_string(i), i);
    }
};

QueryRequest request(const Bytes& name, bool acks = false) {
    QueryRequest wanted;
    wanted.name = name;
    wanted.wants_acks = acks;
    return wanted;
}

// Sends a query and returns it as broadcast. The result points into the agent's output.
Query send_query(Agent& agent, const QueryRequest& wanted, RequestId id = 7) {
    static swim::Scratch scratch;
    agent.out.clear();
    const Result<void> result = agent.cluster.query(agent.now, id, wanted, agent.out);
    REQUIRE(result);
    REQUIRE(agent.out.broadcasts.size() == 1);
    return *decode_query(agent.out.broadcasts[0].message, scratch);
}

// Formats each reply as "ack n2", "response n2 payload" or "done", and checks its request ID.
Strings replies_of(const Output& out) {
    Strings all;
    for (const QueryReply& answer : out.replies) {
        CHECK(answer.request == 7);
        all.push_back(answer.kind == QueryReply::Kind::Done ? "done"
                      : answer.kind == QueryReply::Kind::Ack
                          ? "ack " + answer.from
                          : "response " + answer.from + " " + answer.payload);
    }
    return all;
}

Bytes response(const Query& query, BytesView from, BytesView payload, std::uint32_t flags = 0) {
    QueryResponse response{flags, from, query.id, query.ltime, std::nullopt};
    if (flags == 0)
        response.payload = payload;
    return encoded(response);
}

}  // namespace

TEST_CASE("Queries: the default timeout matches Serf") {
    const json& vector = vectors().at("query_timeout");
    for (const json& row : vector.at("rows")) {
        INFO(row);
        CHECK(default_query_timeout(Duration(vector.at("gossip_interval_ns").get<std::int64_t>()),
                                    vector.at("mult"), row.at("members"))
                  .count() == row.at("timeout_ns_lan").get<std::int64_t>());
    }
}

TEST_CASE("Queries: delivery and rebroadcast match Serf") {
    const json& vector = vectors().at("queries");
    Agent agent;
    Tags tags;
    for (const auto& [tag, value] : vector.at("local_tags").items())
        tags[tag] = value.get<std::string>();
    agent.cluster.wire_event(agent.now, wire(Kind::Update, "self"),
                             {endpoint(1), *encode_tags(tags), {}}, agent.out);
    for (const json& step : vector.at("steps")) {
        INFO(step);
        Query query = remote_query(step.at("ltime"), step.at("id"), step.at("flags"));
        query.name = "q";
        std::vector<Bytes> filters;
        if (!step.at("filters").is_null())
            for (const json& filter : step.at("filters"))
                filters.push_back(byte_string(filter));
        query.filters.assign_range(filters);
        const Bytes message = encoded(query);
        agent.receive_bytes(message);
        Strings told;
        for (const IncomingQuery& heard : agent.out.queries)
            told.push_back("query:" + heard.name + ":" + std::to_string(heard.ltime));
        CHECK(told == step.at("delivered").get<Strings>());
        CHECK(agent.out.broadcasts.size() == (step.at("rebroadcast").get<bool>() ? 1 : 0));
        CHECK(agent.cluster.query_time() == step.at("query_clock_after"));
    }
}

// ---- sending ----

TEST_CASE("Queries: a local query is timestamped, delivered locally and broadcast") {
    AgentWithOthers agent(3);
    QueryRequest wanted = request("load", /*acks=*/true);
    wanted.payload = "now";
    wanted.relay_factor = 2;
    const Query query = send_query(agent, wanted);
    CHECK(query.ltime == 1);
    CHECK(query.name == "load");
    CHECK(query.payload == BytesView("now"));
    CHECK(query.source == "self");
    CHECK(query.ip == endpoint(1).ip());
    CHECK(query.port == 7946);
    CHECK(query.flags == query_wants_ack);
    CHECK(query.relay_factor == 2);
    CHECK(query.timeout == 3200ms);
    CHECK(query.id < 0x80000000U);
    CHECK(agent.out.broadcasts[0].tier == Tier::Query);
    CHECK(agent.cluster.query_time() == 2);
    REQUIRE(agent.out.done.size() == 1);
    CHECK(agent.out.done[0].request == 7);
    CHECK(agent.out.done[0].ltime == 1);
    // The query is delivered locally, and the local ack needs no packet.
    CHECK(replies_of(agent.out) == Strings{"ack self"});
    CHECK(agent.out.directs.empty());
    REQUIRE(agent.out.queries.size() == 1);
    CHECK(agent.out.queries[0].deadline == agent.now + 3200ms);
}

TEST_CASE("Queries: reports each member's response once, and completion once") {
    AgentWithOthers agent(3);
    const Query query = send_query(agent, request("load", /*acks=*/true));
    const QueryHandle own = agent.out.queries.at(0).handle;
    const Bytes ack = response(query, "n2", "", response_is_ack);
    const Bytes yes = response(query, "n2", "yes");
    const Bytes wrong = encoded(QueryResponse{0, "n3", query.id + 1, query.ltime, "no"});
    const Bytes unknown = encoded(QueryResponse{0, "n3", query.id, query.ltime + 1, "no"});
    agent.out.clear();
    for (const Bytes& message : {ack, ack, yes, yes, wrong, unknown})
        agent.cluster.user_message(agent.now, agent.from, message, agent.out);
    CHECK(agent.cluster.respond(agent.now, own, "mine", agent.out));
    CHECK(agent.out.directs.empty());
    CHECK(replies_of(agent.out) == Strings{"ack n2", "response n2 yes", "response self mine"});
    agent.pass(3200ms - 1ns);
    CHECK(replies_of(agent.out).empty());
    agent.pass(1ns);
    CHECK(replies_of(agent.out) == Strings{"done"});
    agent.receive_bytes(response(query, "n3", "late"));
    CHECK(agent.out.replies.empty());
    agent.pass(1h);
    CHECK(agent.out.replies.empty());
}

TEST_CASE("Queries: an unrequested ack is ignored") {
    AgentWithOthers agent(3);
    const Query query = send_query(agent, request("load"));
    CHECK(agent.out.replies.empty());
    agent.receive_bytes(response(query, "n2", "", response_is_ack));
    CHECK(agent.out.replies.empty());
}

TEST_CASE("Queries: a query that filters out its sender is broadcast but not delivered locally") {
    AgentWithOthers agent(3);
    QueryRequest wanted = request("load", /*acks=*/true);
    wanted.filter_nodes = {"n2"};
    wanted.timeout = 700ms;
    const Query query = send_query(agent, wanted);
    CHECK(query.timeout == 700ms);
    CHECK(query.filters.size() == 1);
    CHECK(agent.out.queries.empty());
    CHECK(agent.out.replies.empty());
    agent.pass(700ms);
    CHECK(replies_of(agent.out) == Strings{"done"});
}

TEST_CASE("Queries: a query that exceeds a limit is rejected without side effects") {
    Config config;
    config.max_queries = 2;
    AgentWithOthers agent(3, config);
    const auto refusal = [&](const QueryRequest& wanted) {
        agent.out.clear();
        const Result<void> result = agent.cluster.query(agent.now, 7, wanted, agent.out);
        REQUIRE(!result);
        CHECK(agent.out.broadcasts.empty());
        CHECK(agent.out.done.empty());
        CHECK(agent.out.queries.empty());
        return result.error().text;
    };
    QueryRequest large = request("load");
    large.payload = Bytes(1024, 'x');
    CHECK(refusal(large) == "query exceeds limit of 1024 bytes");
    QueryRequest patient = request("load");
    patient.timeout = 25h;
    CHECK(refusal(patient) == "query timeout must be between 0 and 24 hours");
    CHECK(agent.cluster.query_time() == 1);
    send_query(agent, request("load"));
    send_query(agent, request("load"));
    CHECK(refusal(request("load")) ==
          "cannot send the query: this agent has reached its limit of 2 open queries (see "
          "max_queries)");
    agent.pass(4s);
    send_query(agent, request("load"));
    PushPull state;
    state.query_ltime = max_lamport_time - 1;
    agent.merge(state, /*join_of_ours=*/true);
    agent.receive(remote_query(max_lamport_time - 1, 1));
    agent.pass(4s);
    CHECK(refusal(request("load")) ==
          "cannot send the query: the cluster's query clock has reached its maximum");
}

TEST_CASE("Queries: a query exactly at the size limit is sent") {
    AgentWithOthers agent(3);
    QueryRequest wanted = request("load");
    send_query(agent, wanted);
    // A long payload has a three-byte header, whereas nil takes one byte.
    const std::size_t around = agent.out.broadcasts[0].message.size() + 2;
    wanted.payload = Bytes(1024 - around, 'x');
    send_query(agent, wanted);
    CHECK(agent.out.broadcasts[0].message.size() == 1024);
    wanted.payload.push_back('x');
    CHECK_FALSE(agent.cluster.query(agent.now, 7, wanted, agent.out));
}

// ---- responding ----

TEST_CASE("Queries: a peer's query is acked, delivered, and takes one response by its deadline") {
    AgentWithOthers agent(3);
    agent.receive(remote_query(9, 90, query_wants_ack));
    REQUIRE(agent.out.directs.size() == 1);
    CHECK(agent.out.directs[0].to == origin_address);
    CHECK(agent.out.directs[0].message ==
          encoded(QueryResponse{response_is_ack, "self", 90, 9, std::nullopt}));
    REQUIRE(agent.out.queries.size() == 1);
    const IncomingQuery heard = agent.out.queries[0];
    CHECK(heard.name == "load");
    CHECK(heard.payload == "now");
    CHECK(heard.source == "asker");
    CHECK(heard.ltime == 9);
    CHECK(heard.deadline == agent.now + 5s);

    agent.out.clear();
    CHECK(
        agent.cluster.respond(agent.now, heard.handle, Bytes(1024, 'x'), agent.out).error().text ==
        "response exceeds limit of 1024 bytes");
    CHECK(agent.out.directs.empty());
    REQUIRE(agent.cluster.respond(agent.now, heard.handle, "0.3", agent.out));
    REQUIRE(agent.out.directs.size() == 1);
    CHECK(agent.out.directs[0].message == encoded(QueryResponse{0, "self", 90, 9, "0.3"}));
    CHECK(agent.cluster.respond(agent.now, heard.handle, "0.4", agent.out).error().text ==
          "response already sent");
    CHECK(agent.cluster.respond(agent.now, heard.handle, "0.4", agent.out).error().code ==
          ErrorCode::Other);
    agent.now += 5s;
    CHECK(agent.cluster.respond(agent.now, heard.handle, "0.4", agent.out).error().text ==
          "response is past the deadline");
    CHECK(agent.cluster.respond(agent.now, heard.handle, "0.4", agent.out).error().code ==
          ErrorCode::PastDeadline);
    CHECK(agent.cluster.respond(agent.now, 4711, "0.4", agent.out).error().text ==
          "response is past the deadline");
}

TEST_CASE("Queries: a received timeout is clamped to between 0 and 24 hours") {
    const auto [given, until] = GENERATE(table<Duration, Duration>({
        {Duration::max(), 24h},
        {Duration::min(), 0s},
        {1s, 1s},
    }));
    AgentWithOthers agent(3);
    Query query = remote_query(9, 90);
    Bytes message = encoded(query);
    // The encoder cannot write negative numbers, so patch the bytes.
    query.timeout = Duration(0x1122334455667788);
    message = encoded(query);
    const std::size_t place = message.find("\x11\x22\x33\x44");
    REQUIRE(place != Bytes::npos);
    message[place - 1] = '\xd3';
    for (unsigned i = 0; i < 8; ++i) {
        message[place + i] =
            static_cast<char>(static_cast<std::uint64_t>(given.count()) >> (56 - 8 * i));
    }
    agent.receive_bytes(message);
    REQUIRE(agent.out.queries.size() == 1);
    CHECK(agent.out.queries[0].deadline == agent.now + until);
}

TEST_CASE("Queries: response copies are relayed through peers with their destination") {
    AgentWithOthers agent(5);
    Query query = remote_query(9, 90, query_wants_ack);
    query.relay_factor = 2;
    agent.receive(query);
    REQUIRE(agent.out.directs.size() == 3);
    CHECK(agent.out.directs[0].to == origin_address);
    const Bytes ack = agent.out.directs[0].message;
    const Bytes relayed = encoded(Relay{origin_address.ip(), origin_address.port(), "asker", ack});
    for (const std::size_t i : {1U, 2U}) {
        CHECK(agent.out.directs[i].message == relayed);
        CHECK(agent.out.directs[i].to != origin_address);
        CHECK(agent.out.directs[i].to != endpoint(1));
    }
    CHECK(agent.out.directs[1].to != agent.out.directs[2].to);
}

TEST_CASE("Queries: a response that is too large to relay is still sent directly") {
    AgentWithOthers agent(5);
    Query query = remote_query(9, 90);
    query.relay_factor = 2;
    agent.receive(query);
    const QueryHandle handle = agent.out.queries.at(0).handle;
    agent.out.clear();
    CHECK(agent.cluster.respond(agent.now, handle, Bytes(960, 'x'), agent.out));
    CHECK(agent.out.directs.size() == 1);
    REQUIRE(agent.out.notices.size() == 1);
    CHECK(
        agent.out.notices[0].text ==
        "query response to asker was sent but not relayed: relayed response exceeds limit of 1024 "
        "bytes");
}

TEST_CASE("Queries: a relay message is forwarded unchanged unless its destination is invalid") {
    AgentWithOthers agent(3);
    const Bytes inner = encoded(QueryResponse{0, "n2", 90, 9, "0.3"}) + "trailing";
    agent.receive(Relay{origin_address.ip(), origin_address.port(), "asker", inner});
    REQUIRE(agent.out.directs.size() == 1);
    CHECK(agent.out.directs[0].to == origin_address);
    CHECK(agent.out.directs[0].message == inner);
    agent.receive(Relay{origin_address.ip(), 0, "asker", inner});
    CHECK(agent.out.directs.empty());
    CHECK(agent.out.rejected.size() == 1);
}

TEST_CASE("Queries: a query with an invalid source address is rebroadcast but not delivered") {
    AgentWithOthers agent(3);
    Query query = remote_query(9, 90, query_wants_ack);
    query.ip = "abc";
    agent.receive(query);
    CHECK(agent.out.broadcasts.size() == 1);
    CHECK(agent.out.queries.empty());
    CHECK(agent.out.directs.empty());
}

TEST_CASE("Queries: a remote query with this node's name is not treated as local") {
    AgentWithOthers agent(3);
    Query query = remote_query(9, 90, query_wants_ack);
    query.source = "self";
    agent.receive(query);
    CHECK(agent.out.directs.size() == 1);
    CHECK(agent.out.replies.empty());
}

// ---- internal queries ----

TEST_CASE("Queries: a query with a reserved name is acked but not delivered to clients") {
    const auto name = GENERATE(as<Bytes>(), "_serf_ping", "_serf_invented", "_serf_");
    AgentWithOthers agent(3);
    Query query = remote_query(9, 90, query_wants_ack);
    query.name = name;
    agent.receive(query);
    CHECK(agent.out.directs.size() == 1);
    CHECK(agent.out.broadcasts.size() == 1);
    CHECK(agent.out.queries.empty());
    CHECK(agent.out.key_requests.empty());
}

TEST_CASE("Queries: a conflict query returns the local record of the member") {
    AgentWithOthers agent(3);
    Query query = remote_query(9, 90);
    query.name = "_serf_conflict";
    query.payload = "n2";
    agent.receive(query);
    REQUIRE(agent.out.directs.size() == 1);
    swim::Scratch scratch;
    const auto answer = decode_query_response(agent.out.directs[0].message, scratch);
    REQUIRE(answer);
    const auto record = decode_conflict_response(answer->payload.value());
    REQUIRE(record);
    REQUIRE(record->has_value());
    CHECK((*record)->ip == endpoint(2).ip());
    CHECK((*record)->status == Status::Alive);

    query.id = 91;
    query.payload = "stranger";
    agent.receive(query);
    REQUIRE(agent.out.directs.size() == 1);
    CHECK(agent.out.directs[0].message ==
          encoded(QueryResponse{0, "self", 91, 9, BytesView("\x06\xc0")}));
    query.id = 92;
    query.payload = "self";
    agent.receive(query);
    CHECK(agent.out.directs.empty());
}

TEST_CASE("Queries: a key query produces a key request, whose result is sent as the response") {
    AgentWithOthers agent(3);
    Bytes payload;
    encode_key_request(Bytes(32, 'k'), payload);
    Query query = remote_query(9, 90);
    query.name = "_serf_install-key";
    query.payload = payload;
    agent.receive(query);
    CHECK(agent.out.directs.empty());
    REQUIRE(agent.out.key_requests.size() == 1);
    const KeyRequest wanted = agent.out.key_requests[0];
    CHECK(wanted.action == KeyAction::Install);
    CHECK(wanted.key == Bytes(32, 'k'));
    agent.out.clear();
    // A client cannot respond to a key query.
    CHECK_FALSE(agent.cluster.respond(agent.now, wanted.handle, "x", agent.out));
    for (int i = 0; i < 2; ++i)
        agent.cluster.respond_to_key_query(agent.now, wanted.handle, {true, "", {}}, agent.out);
    REQUIRE(agent.out.directs.size() == 1);
    Bytes said;
    encode_key_response({true, "", {}}, false, said);
    CHECK(agent.out.directs[0].message == encoded(QueryResponse{0, "self", 90, 9, said}));
}

TEST_CASE("Queries: a key query that would crash Serf gets an error response") {
    const auto payload = GENERATE(Payload(), Payload(BytesView("")), Payload(BytesView("\x07")),
                                  Payload(BytesView("\x07\x91")));
    AgentWithOthers agent(3);
    Query query = remote_query(9, 90);
    query.name = "_serf_use-key";
    query.payload = payload;
    agent.receive(query);
    CHECK(agent.out.key_requests.empty());
    CHECK(agent.out.broadcasts.empty() == payload.value_or(BytesView()).empty());
    REQUIRE(agent.out.directs.size() == 1);
    swim::Scratch scratch;
    const auto answer = decode_query_response(agent.out.directs[0].message, scratch);
    const auto response = decode_key_response(answer->payload.value());
    REQUIRE(response);
    CHECK_FALSE(response->result);
    CHECK(response->message.find("key request message") == 0);
}

TEST_CASE("Queries: an empty filter, which crashes Serf, prevents delivery and rebroadcast") {
    AgentWithOthers agent(3);
    Query query = remote_query(9, 90);
    query.filters = {""};
    agent.receive(query);
    CHECK(agent.out.queries.empty());
    CHECK(agent.out.broadcasts.empty());
}

TEST_CASE("Queries: a filter that cannot be evaluated is counted and logged") {
    AgentWithOthers agent(3);
    Query query = remote_query(9, 90);
    Bytes filter;
    encode(TagFilter{"role", "("}, filter);
    query.filters = {filter};
    agent.receive(query);
    CHECK(agent.out.queries.empty());
    REQUIRE(agent.out.rejected.size() == 1);
    CHECK(agent.out.rejected[0].reason == swim::RejectReason::Filter);
    REQUIRE(agent.out.notices.size() == 1);
    CHECK_THAT(agent.out.notices[0].text,
               Catch::Contains("the regex for tag 'role', '(', is not valid"));
}

// ---- outcomes ----

TEST_CASE("Queries: only a querier that asked for outcomes gets one") {
    const std::uint32_t flags = GENERATE(0U, query_wants_outcome);
    Config config;
    config.query_response_size_limit = GENERATE(100U, 1024U);
    Agent agent(config);
    agent.receive_bytes(encoded(remote_query(1, 1, flags)));
    agent.cluster.decline(agent.now, agent.out.queries.at(0).handle,
                          {QueryOutcome::Kind::Failed, Bytes(5000, 'x')}, agent.out);
    CHECK(agent.out.directs.size() == (flags == 0 ? 0U : 1U));
}

TEST_CASE("Queries: a query with outcomes ends with the last final answer, in any packet order") {
    AgentWithOthers agent(4);
    QueryRequest spec = request("load", /*acks=*/true);
    spec.wants_outcomes = true;
    spec.filter_nodes = {"n2", "n3", "new"};
    const Query query = send_query(agent, spec);
    const auto receive = [&](BytesView from, std::uint32_t flags, BytesView payload) {
        agent.receive_bytes(encoded(QueryResponse{flags, from, query.id, query.ltime, payload}));
        return replies_of(agent.out);
    };
    const Bytes provisional = encode_outcome({.is_final = false});
    CHECK(receive("new", response_is_ack, "") == Strings{"ack new"});
    CHECK(receive("n2", response_is_outcome, encode_outcome({QueryOutcome::Kind{99}, "why"}))
              .empty());
    CHECK(receive("n2", response_is_ack, "") == Strings{"ack n2"});
    CHECK(receive("n3", 0, "a") == Strings{"response n3 a"});
    CHECK(receive("n3", response_is_outcome, provisional).empty());
    CHECK(receive("new", response_is_outcome, provisional).empty());
    CHECK(receive("new", response_is_outcome, "\xc1").empty());
    REQUIRE(receive("new", 0, "b") == Strings{"response new b", "done"});
    const auto unanswered = agent.out.replies.back().unanswered;
    REQUIRE(unanswered.size() == 1);
    CHECK(unanswered.at("n2").kind == QueryOutcome::Kind::Failed);
    CHECK(unanswered.at("n2").detail == "why");
    agent.pass(1min);
    CHECK(agent.out.replies.empty());
}

TEST_CASE("Queries: a query that selects no known member waits for its deadline") {
    AgentWithOthers agent(3);
    QueryRequest spec = request("load");
    spec.wants_outcomes = true;
    spec.filter_tags = {{"role", "web"}};
    agent.receive_bytes(response(send_query(agent, spec), "n2", "a"));
    CHECK(replies_of(agent.out) == Strings{"response n2 a"});
    agent.pass(3200ms);
    CHECK(replies_of(agent.out) == Strings{"done"});
}

// ---- cluster-wide key operations ----

TEST_CASE("Queries: a key operation completes when all members, including this one, respond") {
    AgentWithOthers agent(2);
    agent.out.clear();
    REQUIRE(agent.cluster.keys(agent.now, 7, KeyAction::Install, Bytes(16, 'k'), agent.out));
    CHECK(agent.out.done.empty());
    REQUIRE(agent.out.broadcasts.size() == 1);
    swim::Scratch scratch;
    const Bytes message = agent.out.broadcasts[0].message;
    const Query query = *decode_query(message, scratch);
    CHECK(query.name == "_serf_install-key");
    CHECK(query.flags == 0);
    REQUIRE(agent.out.key_requests.size() == 1);
    const QueryHandle own = agent.out.key_requests[0].handle;
    Bytes good;
    encode_key_response({true, "", {}}, false, good);
    agent.receive_bytes(response(query, "n2", good));
    CHECK(agent.out.key_reports.empty());
    agent.cluster.respond_to_key_query(agent.now, own, {true, "", {}}, agent.out);
    REQUIRE(agent.out.key_reports.size() == 1);
    CHECK(agent.out.key_reports[0].request == 7);
    CHECK(agent.out.key_reports[0].error.empty());
    CHECK(agent.out.directs.empty());
    agent.pass(1h);
    CHECK(agent.out.key_reports.empty());
    CHECK(agent.out.replies.empty());
}

TEST_CASE("Queries: a key operation times out if a member does not respond") {
    AgentWithOthers agent(3);
    agent.out.clear();
    REQUIRE(agent.cluster.keys(agent.now, 7, KeyAction::List, "", agent.out));
    const QueryHandle own = agent.out.key_requests.at(0).handle;
    agent.cluster.respond_to_key_query(agent.now, own, {true, "", {"K1"}}, agent.out);
    CHECK(agent.out.key_reports.empty());
    agent.pass(3200ms);
    REQUIRE(agent.out.key_reports.size() == 1);
    CHECK(agent.out.key_reports[0].error == "1/3 nodes reported success");
    CHECK(agent.out.key_reports[0].silent == std::vector<Bytes>{"n2", "n3"});
    CHECK(agent.cluster.keys(agent.now, 8, KeyAction::Use, "short", agent.out).error().text ==
          "key size must be 16, 24 or 32 bytes");
}

// ---- name conflicts ----

namespace {

swim::WireEvent conflict_event(BytesView name, std::uint8_t host) {
    swim::WireEvent event = wire(Kind::Conflict, name);
    event.other = endpoint(host);
    return event;
}

Query conflict_query_of(const Agent& agent, swim::Scratch& scratch) {
    REQUIRE(agent.out.broadcasts.size() == 1);
    Query query = *decode_query(agent.out.broadcasts[0].message, scratch);
    CHECK(query.name == "_serf_conflict");
    CHECK(query.payload == BytesView("self"));
    return query;
}

Bytes record_at(std::uint8_t host) {
    const Endpoint where = endpoint(host);
    Bytes payload;
    encode_conflict_response(MemberRecord{where.ip(), where.port(), "self", Status::Alive, {}, {}},
                             payload);
    return payload;
}

}  // namespace

TEST_CASE("Name conflict: the peers' votes decide whether the name is kept") {
    const auto [first, second, lost] = GENERATE(table<std::uint8_t, std::uint8_t, bool>({
        {std::uint8_t{1}, std::uint8_t{1}, false},
        {std::uint8_t{1}, std::uint8_t{9}, true},
        {std::uint8_t{9}, std::uint8_t{9}, true},
    }));
    AgentWithOthers agent(3);
    agent.see(conflict_event("self", 9));
    CHECK(agent.out.conflicts.size() == 1);
    swim::Scratch scratch;
    const Query query = conflict_query_of(agent, scratch);
    const Bytes answer2 = response(query, "n2", record_at(first));
    const Bytes answer3 = response(query, "n3", record_at(second));
    // Only one vote runs at a time.
    agent.see(conflict_event("self", 9));
    CHECK(agent.out.broadcasts.empty());
    agent.receive_bytes(answer2);
    agent.receive_bytes(answer3);
    CHECK_FALSE(agent.cluster.ping_acked("self"));  // the other host is alive
    agent.pass(3200ms);
    CHECK(agent.out.name_lost == lost);
    REQUIRE(agent.out.notices.size() == 1);
    const std::string& said = agent.out.notices[0].text;
    CHECK(said.find("name conflict: 10.0.0.9:7946 claims the name self, which this agent uses at "
                    "10.0.0.1:7946: ") == 0);
    CHECK(said.contains(lost ? "so it exits without leaving" : "so the name is kept"));
    CHECK(said.contains("--node"));
    CHECK(agent.out.replies.empty());
    // A later conflict starts a new vote.
    agent.see(conflict_event("self", 9));
    CHECK(agent.out.broadcasts.size() == 1);
}

TEST_CASE("Name conflict: the name is kept if there are no peers to vote") {
    Agent agent;
    agent.see(conflict_event("self", 9));
    agent.pass(3200ms);
    CHECK_FALSE(agent.out.name_lost);
    REQUIRE(agent.out.notices.size() == 1);
    CHECK(agent.out.notices[0].text.contains("no member voted, so the name is kept"));
}

TEST_CASE("Name conflict: no vote starts for a peer's name, a previous address, or if disabled") {
    Config config;
    config.name_conflict_resolution = GENERATE(true, false);
    AgentWithOthers agent(3, config);
    agent.see(conflict_event("n2", 9));
    CHECK(agent.out.conflicts.size() == 1);
    CHECK(agent.out.broadcasts.empty());
    agent.see(wire(Kind::Update, "self"), 5);
    agent.see(conflict_event("self", 1));
    CHECK(agent.out.broadcasts.empty());
    agent.see(conflict_event("self", 9));
    CHECK(agent.out.broadcasts.size() == (config.name_conflict_resolution ? 1 : 0));
}
