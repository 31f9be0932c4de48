// Token authentication of RPC sessions.
#include <catch2/catch.hpp>

#include "agent/frontends/api/protocol/errors.h"
#include "agent/frontends/api/protocol/messaging.h"
#include "agent/frontends/api/server/rpc_session.h"
#include "tests/unit/api/fake_backend.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;

namespace {

constexpr const char* token = "s3cret";

// A client that has completed the handshake and must still authenticate.
struct Client {
    FakeBackend backend;
    TestSession conn;

    Client() : conn(backend, access(), config()) { conn.send(handshake()); }
    static Access access() {
        Access access = TestSession::full_access();
        access.needs_auth = true;
        return access;
    }
    static ServerConfig config() {
        ServerConfig config;
        config.auth_key = token;
        return config;
    }
};

}  // namespace

TEST_CASE("RpcSession: a token must match exactly") {
    const auto given =
        GENERATE(as<std::string>(), "", "s3cre", "s3crets", "S3cret", "s3crets3cret");
    Client client;
    const auto answer = objects_in(client.conn.send(request("auth", 2, AuthRequest{.key = given})));
    CHECK(*answer.at(0).find("Error")->text() == errors::invalid_auth);
    CHECK(client.conn.stats.refused.at("invalid-token") == 1);
}

TEST_CASE("RpcSession: requests do not restart an unauthenticated client's timeout") {
    Client client;
    const std::uint64_t wait = client.conn.session->requests();
    client.conn.send(request("stats", 2));
    CHECK(client.conn.session->owes_input());
    CHECK(client.conn.session->requests() == wait);
    // The same holds for more requests than one loop iteration handles.
    std::string many;
    for (std::uint64_t i = 0; i < 100; ++i)
        many += request("auth", 3 + i, AuthRequest{.key = "x"});
    client.conn.send(many);
    CHECK(client.conn.session->is_busy());
    CHECK(client.conn.session->owes_input());
    for (int turn = 0; turn < 10; ++turn)
        client.conn.session->resume();
    client.conn.send(request("auth", 200, AuthRequest{.key = token}));
    CHECK_FALSE(client.conn.session->owes_input());
}

TEST_CASE("RpcSession: the request size limit is lower before authentication") {
    const Bytes long_name(std::size_t{64} * 1024, 'x');
    const std::string event = request("event", 3, EventRequest{.name = long_name});
    Client stranger;
    stranger.conn.send(event.substr(0, event.size() - 1));
    CHECK(stranger.conn.stats.refused.at("too-large") == 1);
    Client client;
    const auto answers =
        objects_in(client.conn.send(request("auth", 2, AuthRequest{.key = token}) + event));
    CHECK(answers.size() == 2);
    CHECK(client.conn.stats.refused.empty());
}

TEST_CASE("RpcSession: accepts only an empty token if none is configured") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake());
    const auto error = [&](const char* key) {
        return *objects_in(conn.send(request("auth", 2, AuthRequest{.key = key})))
                    .at(0)
                    .find("Error")
                    ->text();
    };
    CHECK_THAT(error(""), Catch::Equals(""));
    CHECK(error("x") == errors::invalid_auth);
}
