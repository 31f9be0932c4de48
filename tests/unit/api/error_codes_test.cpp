// The Code field of a reply's header, which a client requests in its handshake.
#include <catch2/catch.hpp>

#include "agent/frontends/api/protocol/errors.h"
#include "agent/frontends/api/protocol/history.h"
#include "agent/frontends/api/protocol/leader.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using Catch::Matchers::Contains;

namespace {

// Makes `history` and `leader-hold` fail with errors that have codes.
void arrange_failures(FakeBackend& backend) {
    backend.history_page = Error{"disk I/O error"};
    backend.leader_reply.error = "another client holds it";
    backend.leader_reply.code = ErrorCode::LeadershipHeld;
}

}  // namespace

TEST_CASE("error codes: msgpack has a Code only if the handshake requested it") {
    const bool requested = GENERATE(false, true);
    const bool extended = GENERATE(false, true);
    CAPTURE(requested, extended);
    FakeBackend backend;
    arrange_failures(backend);
    TestSession conn(backend);
    conn.send(
        request("handshake", 1,
                HandshakeRequest{.version = 1, .extended = extended, .error_codes = requested}));
    const auto code_of = [&](const std::string& bytes) {
        const Value header = objects_in(conn.send(bytes)).at(0);
        const Value* code = header.find("Code");
        CHECK(header.map()->size() == (code != nullptr ? 3U : 2U));
        return code != nullptr ? *code->text() : "absent";
    };
    CHECK(code_of(request("history", 2, HistoryRequest{})) ==
          (requested ? "history-unreadable" : "absent"));
    CHECK(code_of(request("leader-hold", 3, HoldRequest{.name = "job"})) ==
          (requested ? "leadership-held" : "absent"));
    CHECK(code_of(request("leader-transfer", 4, TransferRequest{})) == "absent");  // has no code
    CHECK(code_of(request("members", 5)) == "absent");                             // succeeds
}

TEST_CASE("error codes: JSON has a Code only after a handshake that requested it") {
    FakeBackend backend;
    arrange_failures(backend);
    const std::string read_history = "{\"Command\":\"history\"}\n";
    const std::string hold = "{\"Command\":\"leader-hold\",\"Name\":\"job\"}\n";
    TestSession conn(backend);
    CHECK_THAT(conn.send(read_history), Contains("disk I/O error") && !Contains("\"Code\""));
    SECTION("requested") {
        conn.send("{\"Command\":\"handshake\",\"Version\":1,\"ErrorCodes\":true}\n");
        CHECK_THAT(conn.send(read_history), Contains(R"(","Code":"history-unreadable"})"));
        CHECK_THAT(conn.send(hold), Contains(R"(","Code":"leadership-held","ClusterID":)"));
        CHECK(conn.send("{\"Command\":\"stop\"}\n") == "{\"Seq\":0,\"Error\":\"\"}\n");
    }
    SECTION("not requested") {
        conn.send("{\"Command\":\"handshake\",\"Version\":1}\n");
        CHECK_THAT(conn.send(read_history), Contains("disk I/O error") && !Contains("\"Code\""));
        CHECK_THAT(conn.send(hold), Contains("another client") && !Contains("\"Code\""));
    }
}

TEST_CASE("error codes: a client ignores an unknown code, and recognises Serf's fixed texts") {
    const auto code_of = [](std::string_view error, const char* code) {
        return ResponseHeader{.error = Bytes(error), .code = code}.to_error().value().code;
    };
    CHECK_FALSE(ResponseHeader{}.to_error());
    CHECK(code_of("failed", "") == ErrorCode::Other);
    CHECK(code_of("failed", "from-a-later-version") == ErrorCode::Other);
    CHECK(code_of(errors::auth_required, "") == ErrorCode::AuthRequired);
    CHECK(code_of(errors::unsupported_command, "") == ErrorCode::UnknownCommand);
}

TEST_CASE("error codes: ring-owners has a code and its documented prefix before the first join") {
    FakeBackend backend;
    backend.ring_views.wait_for_join();
    TestSession conn(backend);
    conn.send("{\"Command\":\"handshake\",\"Version\":1,\"ErrorCodes\":true}\n");
    CHECK_THAT(conn.send("{\"Command\":\"ring-owners\",\"Keys\":[\"a\"]}\n"),
               Contains(R"("Error":"not joined yet)") && Contains(R"("Code":"not-joined")"));
}
