#include "agent/frontends/api/server/server.h"

#include <sys/stat.h>

#include <fstream>

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/protocol/errors.h"
#include "agent/frontends/api/protocol/members.h"
#include "tests/unit/api/test_session.h"
#include "tests/unit/api/world.h"

using namespace muster;
using namespace muster::api;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;
using Catch::Matchers::StartsWith;

// ---- the socket file ----

TEST_CASE("Server: the socket has its configured mode on start") {
    World world;
    world.config.mode = 0600;
    world.start();
    struct stat found{};
    REQUIRE(::stat(world.config.path.c_str(), &found) == 0);
    CHECK((found.st_mode & 07777) == 0600);
}

TEST_CASE("Server: replaces a stale socket file") {
    World world;
    {
        const int socket = ::socket(AF_UNIX, SOCK_STREAM, 0);
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        std::memcpy(address.sun_path, world.config.path.data(), world.config.path.size());
        REQUIRE(::bind(socket, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
        ::close(socket);  // the file stays
    }
    world.start();
    Peer peer(world.config.path);
    CHECK(world.ask(peer, stop_line) == stop_reply);
}

TEST_CASE("Server: fails to start on a running daemon's socket, and leaves it intact") {
    World world;
    world.start();
    ServerConfig config;
    config.path = world.config.path;
    Server second(world.loop, make_application(world.backend.interfaces), config);
    const Result<void> result = second.start();
    REQUIRE(!result);
    CHECK(result.error().text ==
          "cannot listen on " + config.path +
              ": another musterd is listening there (stop it, or change --api)");
    second.stop();
    Peer peer(world.config.path);
    CHECK(world.ask(peer, stop_line) == stop_reply);
}

TEST_CASE("Server: an unusable socket path is an error that gives the remedy") {
    World world;
    std::ofstream(world.config.path) << "precious";
    CHECK(world.start_error() ==
          "cannot listen on " + world.config.path +
              ": the file exists and is not a socket (move it, or change --api)");
    CHECK(std::filesystem::exists(world.config.path));
    world.config.path = world.directory / "no/such/directory.sock";
    CHECK_THAT(world.start_error(), EndsWith("No such file or directory (does its directory "
                                             "exist, and may this user write to it? see --api)"));
    world.config.path = world.directory / std::string(120, 'x');
    CHECK_THAT(world.start_error(), EndsWith("the limit for a socket is 107 (see --api)"));
}

TEST_CASE("Server: removes the socket file on stop, unless the file was replaced") {
    World world;
    world.start();
    world.server->stop();
    CHECK_FALSE(std::filesystem::exists(world.config.path));
    world.start();
    std::filesystem::remove(world.config.path);
    std::ofstream(world.config.path) << "another's";
    world.server->stop();
    CHECK(std::filesystem::exists(world.config.path));
}

// ---- sessions ----

TEST_CASE("Server: serves msgpack and JSON clients at the same time") {
    World world;
    world.add_members(2);
    world.start();
    Peer json(world.config.path);
    Peer msgpack(world.config.path);
    msgpack.send(handshake() + request("members", 2));
    CHECK_THAT(world.ask(json, members_line), Contains("\"Name\":\"member-1\""));
    world.until([&] {
        msgpack.read();
        return msgpack.received.size() > 100;
    });
    CHECK(objects_in(msgpack.received).size() == 3);
    CHECK(world.server->stats().connections == 2);
    CHECK(world.server->stats().accepted == 2);
    CHECK(world.server->stats().requests == 3);
}

TEST_CASE("Server: a reply larger than the buffers arrives complete") {
    World world;
    world.add_members(8'000);
    world.start();
    Peer peer(world.config.path);
    const std::string line = world.ask(peer, members_line);
    CHECK(line.size() > std::size_t{1} << 20);
    const Result<Value> reply = parse_json(line, {.values = 1'000'000, .depth = 16});
    REQUIRE(reply);
    CHECK(reply->find("Members")->list()->size() == 8'000);
}

TEST_CASE("Server: answers all pipelined requests in order, even with a small queue") {
    Limits limits;
    limits.queued_bytes = 100;
    World world(limits);
    world.add_members(3);
    world.start();
    Peer peer(world.config.path);
    std::string lines;
    for (int seq = 0; seq < 200; ++seq)
        lines += R"({"Command":"members","Seq":)" + std::to_string(seq) + "}\n";
    peer.send(lines);
    world.until([&] { return peer.has_line() && peer.received.contains("{\"Seq\":199,"); });
    std::size_t at = 0;
    for (int seq = 0; seq < 200; ++seq) {
        at = peer.received.find("{\"Seq\":" + std::to_string(seq) + ",", at);
        REQUIRE(at != std::string::npos);
    }
}

TEST_CASE("Server: sends an event only to subscribers") {
    World world;
    world.add_members(1);
    world.start();
    Peer listener(world.config.path);
    Peer other(world.config.path);
    world.ask(listener, R"({"Command":"stream","Seq":5,"Type":"member-failed"})");
    world.ask(other, stop_line);
    listener.received.clear();
    other.received.clear();
    FakeMember member = world.backend.table.front();
    member.status = cluster::Status::Failed;
    world.backend.publish_member(MemberEvent::Kind::Failed, member);
    world.until([&] { return listener.has_line(); });
    CHECK_THAT(listener.received,
               StartsWith("{\"Seq\":5,\"Error\":\"\",\"Cause\":{\"By\":\"node-z\","));
    CHECK_THAT(listener.received, Contains("\"Event\":\"member-failed\""));
    CHECK_THAT(listener.received, Contains("\"Status\":\"failed\""));
    other.read();
    CHECK(other.received.empty());
}

TEST_CASE("Server: sends log lines to monitoring clients") {
    World world;
    world.start();
    Peer peer(world.config.path);
    world.ask(peer, R"({"Command":"monitor","Seq":5})");
    peer.received.clear();
    world.backend.log(LogLevel::Info, 7, "something\n");
    world.until([&] { return peer.has_line(); });
    CHECK(peer.received ==
          "{\"Seq\":5,\"Error\":\"\",\"Level\":\"info\",\"Log\":\"something\\n\",\"Time\":7}\n");
}

TEST_CASE("Server: answers a blocking read when the view reaches its index") {
    World world;
    world.start();
    Peer peer(world.config.path);
    peer.send("{\"Command\":\"members\",\"MinIndex\":9}\n");
    Peer other(world.config.path);
    world.ask(other, stop_line);
    peer.read();
    CHECK(peer.received.empty());
    world.backend.raise(9);
    world.until([&] { return peer.has_line(); });
    CHECK_THAT(peer.received, StartsWith("{\"Seq\":0,\"Error\":\"\",\"Index\":9,"));
}

TEST_CASE("Server: a blocking read that times out returns an error") {
    World world;
    world.start();
    Peer peer(world.config.path);
    CHECK_THAT(world.ask(peer, R"({"Command":"members","MinIndex":9,"MaxWait":1000000})"),
               Contains("timed out waiting for index 9; the member list has index 1"));
}

TEST_CASE("Server: a half-closed client still receives its replies") {
    World world;
    world.backend.replies_at_once = false;
    world.backend.join_outcome.joined = 1;
    world.start();
    Peer peer(world.config.path);
    peer.send("{\"Command\":\"join\",\"Existing\":[\"a\"]}\n{\"Command\":\"stop\"}\n");
    peer.end_sending();
    world.until([&] { return !world.backend.pending.empty(); });
    for (int turn = 0; turn < 10; ++turn) {
        world.loop.restart();
        world.loop.poll();
    }
    world.backend.complete_one();
    world.until([&] { return peer.is_closed(); });
    CHECK(peer.received ==
          "{\"Seq\":0,\"Error\":\"\",\"Failed\":[],\"Num\":1}\n{\"Seq\":0,\"Error\":\"\"}\n");
}

TEST_CASE("Server: answers a last line that has no newline") {
    World world;
    world.start();
    Peer peer(world.config.path);
    peer.send("{\"Command\":\"stop\",\"Seq\":1}\n{\"Command\":\"stop\",\"Seq\":2}");
    peer.end_sending();
    world.until([&] { return peer.is_closed(); });
    CHECK(peer.received == "{\"Seq\":1,\"Error\":\"\"}\n{\"Seq\":2,\"Error\":\"\"}\n");
}

TEST_CASE("Server: a half-closed subscriber receives events until it disconnects") {
    World world;
    world.start();
    {
        Peer peer(world.config.path);
        peer.send("{\"Command\":\"stream\"}\n");
        peer.end_sending();
        world.until([&] { return peer.has_line(); });
        peer.received.clear();
        world.backend.publish_member(MemberEvent::Kind::Join,
                                     {.name = "x", .endpoint = {}, .tags = {}});
        world.until([&] { return peer.has_line(); });
        CHECK(world.server->stats().connections == 1);
    }
    world.until([&] { return world.server->stats().connections == 0; });
}

TEST_CASE("Server: a leave is answered before the connection closes") {
    World world;
    world.start();
    Peer peer(world.config.path);
    peer.send("{\"Command\":\"leave\"}\n");
    world.until([&] { return peer.is_closed(); });
    CHECK(peer.received == stop_reply);
}

TEST_CASE("Server: flushes queued replies when it stops") {
    World world;
    world.backend.replies_at_once = false;
    world.start();
    Peer peer(world.config.path);
    peer.send("{\"Command\":\"leave\"}\n");
    world.until([&] { return !world.backend.pending.empty(); });
    world.backend.complete_one();
    world.server->stop();  // before the next loop iteration
    CHECK(peer.is_closed());
    CHECK(peer.received == stop_reply);
}

TEST_CASE("Server: can be destroyed with open connections and pending requests") {
    World world;
    world.backend.replies_at_once = false;
    world.start();
    Peer waiting(world.config.path);
    Peer half(world.config.path);
    waiting.send("{\"Command\":\"join\",\"Existing\":[\"a\"]}\n");
    half.send("{\"Comm");
    world.until([&] { return !world.backend.pending.empty(); });
    world.server.reset();
    CHECK(world.backend.subscribers.empty());
    world.backend.complete_one();
    world.loop.restart();
    world.loop.run();  // returns because no work is left
    CHECK(waiting.is_closed());
    CHECK(half.is_closed());
}

// ---- TCP ----

TEST_CASE("Server: Serf's clients are served on loopback TCP") {
    World world;
    world.add_members(1);
    world.config.path.clear();
    world.config.rpc = *Endpoint::parse("127.0.0.1:0", 0);
    world.start();
    REQUIRE(world.server->rpc_endpoint().port() != 0);
    Peer peer(world.server->rpc_endpoint());
    peer.send(handshake() + request("join", 2, JoinRequest{.seeds = {"h"}}));
    world.until([&] {
        peer.read();
        return peer.received.size() > 25;
    });
    CHECK(world.backend.calls == std::vector<std::string>{"join h"});
}

TEST_CASE("Server: TCP requires the token and rejects JSON") {
    World world;
    world.config.rpc = *Endpoint::parse("127.0.0.1:0", 0);
    world.config.auth_key = "s3cret";
    world.start();
    Peer peer(world.server->rpc_endpoint());
    peer.send(handshake() + request("members", 2));
    world.until([&] {
        peer.read();
        return peer.received.size() > 25;
    });
    CHECK(*objects_in(peer.received).at(1).find("Error")->text() == errors::auth_required);
    Peer json(world.server->rpc_endpoint());
    json.send("{\"Command\":\"members\"}\n");
    world.until([&] { return json.is_closed(); });
    CHECK(json.received.empty());
    // The Unix socket needs no token, because its file mode controls access.
    Peer local(world.config.path);
    CHECK(world.ask(local, stop_line) == stop_reply);
}

TEST_CASE("Server: rejects a public TCP address without a token, and an address in use") {
    World world;
    world.config.rpc = *Endpoint::parse("0.0.0.0:0", 0);
    CHECK(world.start_error() ==
          "refusing to serve the RPC on 0.0.0.0:0 without a token: anyone who can connect could "
          "change the cluster (listen on 127.0.0.1, or set rpc_auth)");
    CHECK_FALSE(std::filesystem::exists(world.config.path));
    world.config.rpc = *Endpoint::parse("127.0.0.1:0", 0);
    world.start();
    ServerConfig config;
    config.rpc = world.server->rpc_endpoint();
    Server second(world.loop, make_application(world.backend.interfaces), config);
    CHECK(second.start().error().text == "cannot serve the RPC on " + config.rpc->to_string() +
                                             ": Address already in use (is another musterd or serf "
                                             "running? see --rpc-addr)");
}
