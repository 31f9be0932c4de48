// The leader commands, in both encodings.
#include <catch2/catch.hpp>

#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/server/rpc_session.h"
#include "tests/unit/api/fake_backend.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using election::LeaderStatus;

namespace {

LeaderStatus led_by_n1() {
    LeaderStatus view;
    view.mode = election::Mode::Quorum;
    view.fenced = true;
    view.leader = "n1";
    view.address = *Endpoint::parse("10.0.0.1:7946", 7946);
    view.term = 7;
    view.lease_ms = 812;
    view.age_ms = 3;
    view.needed = 2;
    view.reachable = 2;
    view.version = 4;
    view.target = 3;
    view.cluster = election::ClusterId{0xabc};
    view.voters = {{"n1", true, election::VoterId{1}}, {"n2", false, election::no_voter}};
    return view;
}

constexpr char nothing[] =
    R"("ClusterID":null,"FullMs":0,"GivesUp":false,"Held":false,"ID":null,"LeaseMs":0,)"
    R"("NotLeader":false,"Term":0,"Verdict":"unknown","WaitsMs":0})";

template <class Wanted>
const Wanted& last(const FakeBackend& backend) {
    REQUIRE_FALSE(backend.leader_requests.empty());
    return std::get<Wanted>(backend.leader_requests.back());
}

}  // namespace

TEST_CASE("leader handlers: the status is returned in both encodings") {
    FakeBackend backend;
    backend.leader_view = led_by_n1();
    TestSession json(backend);
    CHECK(json.send("{\"Command\":\"leader\"}\n") ==
          R"({"Seq":0,"Error":"","Addr":"10.0.0.1:7946","AgeMs":3,"ClusterID":"0000000000000abc",)"
          R"("Conflict":[],"Fenced":true,"Leader":"n1","LeaseMs":812,"Mode":"quorum","Needed":2,)"
          R"("Reachable":2,"Reason":"","Self":false,"Target":3,"Term":7,"Version":4,"Voters":[)"
          R"({"ID":"0000000000000001","Name":"n1","Reachable":true},)"
          R"({"ID":null,"Name":"n2","Reachable":false}]})"
          "\n");
    TestSession msgpack(backend);
    msgpack.send(handshake());
    const auto answer = objects_in(msgpack.send(request("leader", 2)));
    REQUIRE(answer.size() == 2);
    const Result<LeaderReply> read = commands::leader.decode_reply(answer[1]);
    REQUIRE(read);
    CHECK(read->leader == Bytes("n1"));
    CHECK(read->term == 7U);
    CHECK(read->voters.size() == 2);
    CHECK(read->voters[1].id.empty());
}

TEST_CASE("leader handlers: a status without a leader has the reason and conflicting clusters") {
    FakeBackend backend;
    backend.leader_view = led_by_n1();
    backend.leader_view.leader.reset();
    backend.leader_view.address.reset();
    backend.leader_view.term.reset();
    backend.leader_view.reason = "1 of 2 voters reachable";
    election::KnownLeader other;
    other.cluster = election::ClusterId{5};
    other.term = 3;
    other.leader = "m1";
    backend.leader_view.conflict = {other};
    TestSession conn(backend);
    const std::string output = conn.send("{\"Command\":\"leader\"}\n");
    CHECK_THAT(
        output,
        Contains(R"("Leader":null)") && Contains(R"("Term":null)") &&
            Contains(R"("Reason":"1 of 2 voters reachable")") &&
            Contains(R"("Conflict":[{"ClusterID":"0000000000000005","Leader":"m1","Term":3}])"));
}

TEST_CASE("leader handlers: a holder is identified by its connection and a name") {
    FakeBackend backend;
    backend.leader_reply.term = 7;
    backend.leader_reply.lease_ms = 790;
    backend.leader_reply.full_ms = 800;
    backend.leader_reply.cluster = election::ClusterId{0xabc};
    TestSession conn(backend);
    CHECK(conn.send("{\"Command\":\"leader-hold\",\"Name\":\"job\",\"Wants\":true}\n") ==
          R"({"Seq":0,"Error":"","ClusterID":"0000000000000abc","FullMs":800,"GivesUp":false,)"
          R"("Held":false,"ID":null,"LeaseMs":790,"NotLeader":false,"Term":7,"Verdict":"unknown",)"
          R"("WaitsMs":0})"
          "\n");
    const auto first = last<election::LeaseClaim>(backend);
    CHECK(first.waits);
    CHECK(first.name == "job");
    conn.send("{\"Command\":\"leader-hold\",\"Name\":\"job\"}\n");
    CHECK(last<election::LeaseClaim>(backend).holder == first.holder);
    conn.send("{\"Command\":\"leader-hold\",\"Name\":\"other\"}\n");
    CHECK(last<election::LeaseClaim>(backend).holder != first.holder);
    // A second connection is a different holder, even with the same name.
    TestSession again(conn, TestSession::full_access());
    again.send("{\"Command\":\"leader-hold\",\"Name\":\"job\"}\n");
    CHECK(last<election::LeaseClaim>(backend).holder != first.holder);
    conn.send("{\"Command\":\"leader-release\",\"Name\":\"job\",\"Resign\":true,\"HoldOff\":5}\n");
    CHECK(last<election::Released>(backend).holder == first.holder);
    CHECK(last<election::Released>(backend).resign);
    CHECK(last<election::Released>(backend).hold_off == Duration(5));
    CHECK_THAT(conn.send("{\"Command\":\"leader-release\",\"Name\":\"job\"}\n"),
               Contains("this client does not hold that name"));
}

TEST_CASE("leader handlers: each command maps to its election request") {
    FakeBackend backend;
    TestSession conn(backend);
    const std::string done = std::string(R"({"Seq":0,"Error":"",)") + nothing + "\n";
    CHECK(conn.send("{\"Command\":\"leader-resign\",\"HoldOff\":1000}\n") == done);
    CHECK(last<election::Resign>(backend).target.empty());
    CHECK(last<election::Resign>(backend).hold_off == Duration(1000));
    CHECK(conn.send("{\"Command\":\"leader-transfer\",\"Node\":\"n2\"}\n") == done);
    CHECK(last<election::Resign>(backend).target == "n2");
    CHECK(conn.send("{\"Command\":\"leader-check-token\",\"Term\":9}\n") == done);
    CHECK(last<election::CheckToken>(backend).token == 9);
    CHECK(conn.send("{\"Command\":\"leader-once\",\"Key\":\"k\",\"Expiry\":77}\n") == done);
    CHECK(last<election::UseOnce>(backend).key == "k");
    CHECK(last<election::UseOnce>(backend).expiry == 77);
    CHECK(conn.send("{\"Command\":\"leader-reset\",\"Force\":true}\n") == done);
    CHECK(last<election::Reset>(backend).force);
    CHECK(conn.send("{\"Command\":\"voters-recover\",\"Nodes\":[\"n1\",\"n2\"]}\n") == done);
    CHECK(last<election::Recover>(backend).names == std::vector<Bytes>{"n1", "n2"});
    const auto [line, action] = GENERATE(table<const char*, election::ChangeVoters::Action>(
        {{R"("add","Node":"n4")", election::ChangeVoters::Action::Add},
         {R"("remove","Node":"n4")", election::ChangeVoters::Action::Remove},
         {R"("replace","Node":"n4","Old":"n1")", election::ChangeVoters::Action::Replace},
         {R"("target","Node":"n4","Target":5)", election::ChangeVoters::Action::Target}}));
    CHECK(conn.send(std::string("{\"Command\":\"voters-change\",\"Action\":") + line + "}\n") ==
          done);
    CHECK(last<election::ChangeVoters>(backend).action == action);
    CHECK(last<election::ChangeVoters>(backend).name == "n4");
}

TEST_CASE("leader handlers: an invalid request is rejected without calling the backend") {
    const auto [line, error] = GENERATE(table<const char*, const char*>({
        {R"("leader-hold","Name":"")", "leader-hold: field Name: expected 1 to 255 bytes"},
        {R"("leader-hold","Name":7)", "leader-hold: field Name"},
        {R"("leader-transfer")", "field Node must name the new leader"},
        {R"("leader-resign","HoldOff":-1)", "leader-resign: field HoldOff: expected 0 to 24 hours"},
        {R"("leader-once","Key":"")", "leader-once: field Key must not be empty"},
        {R"("leader-once","Key":"k")", "leader-once: field Expiry is required"},
        {R"("leader-check-token","Term":"x")", "leader-check-token: field Term"},
        {R"("voters-change","Action":"grow")",
         "field Action must be add, remove, replace, target or lease"},
        {R"("voters-change","Action":"target","Target":12)", "field Target must be from 1 to 9"},
    }));
    FakeBackend backend;
    TestSession conn(backend);
    const std::string output = conn.send(std::string("{\"Command\":") + line + "}\n");
    CHECK_THAT(output, Contains(error));
    CHECK_THAT(output, Contains("\"Verdict\":\"unknown\""));  // an error reply also has a body
    CHECK(backend.leader_requests.empty());
}

TEST_CASE("leader handlers: read-only clients may only get the status and check tokens") {
    FakeBackend backend;
    Access access = TestSession::full_access();
    access.may_change = false;
    access.denial = "only root";
    TestSession conn(backend, access);
    CHECK_THAT(conn.send("{\"Command\":\"leader\"}\n"), Contains("\"Error\":\"\""));
    CHECK_THAT(conn.send("{\"Command\":\"leader-check-token\",\"Term\":1}\n"),
               Contains("\"Error\":\"\""));
    for (const char* each : {"leader-hold", "leader-release", "leader-resign", "leader-transfer",
                             "leader-once", "leader-reset", "voters-change", "voters-recover"}) {
        CHECK_THAT(conn.send(std::string("{\"Command\":\"") + each + "\",\"Name\":\"x\"}\n"),
                   Contains("permission denied: only root"));
    }
    CHECK(backend.leader_requests.size() == 2);
}

TEST_CASE("leader handlers: events are streamed to extended clients whose filter matches") {
    const auto [filter, hears] = GENERATE(table<const char*, bool>(
        {{"*", true}, {"new-leader", true}, {"leader-lost", false}, {"member-join", false}}));
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(std::string(R"({"Command":"stream","Seq":2,"Type":")") + filter + "\"}\n");
    conn.take_output();
    const election::Event event{election::Event::Kind::NewLeader, election::ClusterId{5}, 8, "n2"};
    conn.publish(event, {.wall_ns = 1234});
    CHECK(conn.take_output() ==
          (hears ? "{\"Seq\":2,\"Error\":\"\",\"ClusterID\":\"0000000000000005\",\"Event\":"
                   "\"new-leader\",\"Leader\":\"n2\",\"Term\":8,\"Time\":1234}\n"
                 : ""));
    // Serf's clients do not receive leader events.
    TestSession serf(backend);
    serf.send(handshake());
    serf.send(request("stream", 2, StreamRequest{.type = "*"}));
    serf.take_output();
    serf.publish(event, {.wall_ns = 1234});
    CHECK(serf.take_output().empty());
}

TEST_CASE("leave: passes ForGood to the backend") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send("{\"Command\":\"leave\",\"ForGood\":true}\n");
    CHECK(backend.calls == std::vector<std::string>{"leave, for good"});
}

TEST_CASE("leader handlers: the lease of an ID that has waited counts from before its request") {
    FakeBackend backend;
    backend.leader_reply.error = "n2 is the leader";
    backend.leader_reply.not_leader = true;
    TestSession conn(backend);
    CHECK(conn.send(R"({"Command":"leader-hold","Name":"job","ID":"1","Wants":true})"
                    "\n")
              .empty());
    REQUIRE(conn.link.wake);
    backend.clock += 600ms;
    backend.leader_reply = {};
    backend.leader_reply.lease_ms = 790;
    SECTION("it is granted") {
        conn.session->on_timer();
        CHECK_THAT(conn.take_output(), Contains(R"("LeaseMs":1390)"));
    }
    SECTION("it was released in the meantime") {
        TestSession other(conn, TestSession::full_access());
        other.send(R"({"Command":"leader-release","Name":"job","ID":"1","Resign":true})"
                   "\n");
        conn.session->on_timer();
        CHECK_THAT(conn.take_output(), Contains("this ID was released"));
        CHECK_FALSE(last<election::Released>(backend).resign);
    }
}
