// Events and queries over real sockets.
#include <catch2/catch.hpp>

#include "tests/unit/api/test_session.h"
#include "tests/unit/api/world.h"

using namespace muster;
using namespace muster::api;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;
using Kind = cluster::QueryReply::Kind;

namespace {

constexpr char query_line[] = "{\"Command\":\"query\",\"Name\":\"load\",\"RequestAck\":true}\n";

bool has(Peer& peer, const char* text) {
    peer.read();
    return peer.received.contains(text);
}

}  // namespace

TEST_CASE("Server: subscribers receive user events and queries, and only they may respond") {
    World world;
    world.start();
    Peer listener(world.config.path);
    Peer other(world.config.path);
    world.ask(listener, R"({"Command":"stream","Type":"user:deploy,query"})");
    world.ask(other, stop_line);
    listener.received.clear();
    world.backend.publish({.ltime = 1, .name = "other", .payload = {}, .coalesce = false});
    world.backend.publish({.ltime = 2, .name = "deploy", .payload = "v1", .coalesce = false});
    cluster::IncomingQuery query;
    query.handle = 77;
    query.name = "load";
    query.deadline = TimePoint(std::chrono::seconds(9));
    world.backend.publish(query);
    world.until([&] { return has(listener, R"("Event":"query")"); });
    CHECK_THAT(listener.received, Contains("\"LTime\":2,\"Name\":\"deploy\",\"Payload\":\"v1\"") &&
                                      !Contains("\"Name\":\"other\""));
    // Deadline and Time use the same wall clock reading.
    const auto number = [&](const std::string& field) {
        return std::stoll(listener.received.substr(listener.received.rfind(field) + field.size()));
    };
    CHECK(number("\"Deadline\":") - number("\"Time\":") ==
          (query.deadline - world.backend.now()).count());
    CHECK_THAT(world.ask(other, R"({"Command":"respond","ID":1})"), Contains("No pending queries"));
    world.ask(listener, R"({"Command":"respond","ID":1,"Payload":"x"})");
    CHECK(world.backend.calls == std::vector<std::string>{"respond 77 x"});
}

TEST_CASE("Server: a half-closed client receives all query responses before it is closed") {
    World world;
    world.start();
    Peer peer(world.config.path);
    peer.send(query_line);
    peer.end_sending();
    world.until([&] { return peer.has_line(); });
    world.backend.answer(0, Kind::Ack, "n1");
    world.until([&] { return has(peer, R"("Type":"ack")"); });
    CHECK_FALSE(peer.closed);
    world.backend.answer(0, Kind::Done);
    world.until([&] { return peer.is_closed(); });
    CHECK_THAT(peer.received, EndsWith("\"Type\":\"done\"}\n"));
}

TEST_CASE("Server: frees a connection that closes during its query") {
    World world;
    world.start();
    {
        Peer peer(world.config.path);
        peer.send(query_line);
        world.until([&] { return peer.has_line(); });
    }
    world.until([&] { return world.server->stats().connections == 0; });
    world.backend.answer(0, Kind::Response, "n1", "x");
    world.backend.answer(0, Kind::Done);
    Peer next(world.config.path);
    CHECK(world.ask(next, stop_line) == stop_reply);
}

TEST_CASE("Server: a slow client loses query responses without affecting others") {
    Limits limits;
    limits.queued_bytes = 64 * 1024;
    World world(limits);
    world.start();
    Peer idle(world.config.path);
    Peer reader(world.config.path);
    for (Peer* peer : {&idle, &reader}) {
        peer->send(query_line);
        world.until([&] { return peer->has_line(); });
    }
    const Bytes payload(1000, 'x');
    for (int i = 0; i < 2000; ++i) {
        reader.received.clear();
        world.backend.answer(0, Kind::Response, "n1", payload);
        world.backend.answer(1, Kind::Response, "n1", payload);
        world.until([&] { return reader.has_line(); });
    }
    world.backend.answer(0, Kind::Done);
    world.backend.answer(1, Kind::Done);
    world.until([&] { return has(reader, R"("Type":"done")"); });
    CHECK_THAT(reader.received, Contains("\"Lost\":0,\"Payload\":null,\"Responses\":2000,"));
    CHECK(world.server->stats().records_dropped > 0);
    world.until([&] { return has(idle, R"("Type":"done")"); });
    CHECK_THAT(idle.received, !Contains("\"Lost\":0,"));
}

TEST_CASE("Server: a payload reaches the backend only if it is within the request limit") {
    World world;
    world.start();
    world.backend.error = "user event exceeds configured limit of 512 bytes before encoding";
    const std::string head = R"({"Command":"event","Name":"big","Payload":")";
    Peer peer(world.config.path);
    peer.send(head);
    const std::string piece(1000, 'x');
    for (int i = 0; i < 1000; ++i) {
        peer.send(piece);
        world.loop.restart();
        world.loop.poll();
    }
    CHECK_THAT(world.ask(peer, "\"}"), Contains("exceeds configured limit"));
    CHECK(world.backend.calls.at(0).size() > 1'000'000);
    Peer larger(world.config.path);
    larger.send(head);
    while (!larger.is_closed() && world.refused("too-large") == 0) {
        larger.send(piece);
        world.loop.restart();
        world.loop.poll();
    }
    world.until([&] { return larger.is_closed(); });
    CHECK(world.refused("too-large") == 1);
    CHECK_THAT(larger.received, Contains("the request is too large"));
    CHECK(world.backend.calls.size() == 1);
}
