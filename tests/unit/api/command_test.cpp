#include "agent/frontends/api/protocol/command.h"

#include <catch2/catch.hpp>

#include "agent/frontends/api/protocol/errors.h"
#include "agent/frontends/api/protocol/members.h"
#include "agent/frontends/api/protocol/messaging.h"
#include "tests/unit/api/test_session.h"
#include "tests/unit/api/vectors.h"

using namespace muster;
using namespace muster::api;
using namespace std::chrono_literals;

namespace {

Value object(const Bytes& bytes) {
    Result<Value> value = parse_msgpack(bytes, {});
    REQUIRE(value);
    return *std::move(value);
}

template <class Request, class Reply>
Result<Request> decode_request(const Command<Request, Reply>& command, const Bytes& body) {
    return decode<Request>(object(body), command.name);
}

// Decodes a header and a body that Serf's client sent, and checks that they encode to the same
// bytes.
template <class Request, class Reply>
void check_request(std::string_view id, const Command<Request, Reply>& command) {
    const CapturedSession& conversation = captured(id);
    CAPTURE(conversation.id);
    const auto header = decode_header(object(conversation.client.at(0)), /*seq_required=*/true);
    REQUIRE(header);
    CHECK(to_hex(encode(*header)) == to_hex(conversation.client[0]));
    CHECK(header->command == command.name);
    CHECK(command.has_request_body);
    const auto request = decode_request(command, conversation.client.at(1));
    REQUIRE(request);
    CHECK(to_hex(command.encode_request(*request)) == to_hex(conversation.client[1]));
}

}  // namespace

TEST_CASE("commands: requests from Serf's client decode and re-encode to the same bytes") {
    check_request("handshake_ok", commands::handshake);
    check_request("join", commands::join);
    check_request("join_fail", commands::join);
    check_request("join_empty", commands::join);
    check_request("members_filtered", commands::members_filtered);
    check_request("tags", commands::tags);
    check_request("tags_toobig", commands::tags);
    check_request("stream_member", commands::stream);
    check_request("monitor", commands::monitor);
    check_request("stop_unknown", commands::stop);
    check_request("force_leave_unknown", commands::force_leave);
    check_request("force_leave_prune_unknown", commands::force_leave);
    check_request("event", commands::event);
    check_request("event_nopayload", commands::event);
    check_request("event_toobig", commands::event);
    check_request("query", commands::query);
    check_request("query_default", commands::query);
    check_request("query_toobig", commands::query);
    check_request("respond_unknown", commands::respond);
    check_request("install_key", commands::install_key);
    check_request("use_key", commands::use_key);
    check_request("remove_key", commands::remove_key);
    check_request("get_coordinate", commands::get_coordinate);
}

TEST_CASE("commands: an auth request has the same bytes as Serf's") {
    const CapturedSession& conversation = captured("auth_ok");
    const auto request = decode_request(commands::auth, conversation.client.at(3));
    REQUIRE(request);
    CHECK(request->key == "s3cret");
    CHECK(to_hex(commands::auth.encode_request(*request)) == to_hex(conversation.client[3]));
}

TEST_CASE("commands: decoded requests have the captured field values") {
    const auto join = decode_request(commands::join, captured("join_fail").client.at(1));
    REQUIRE(join);
    CHECK(join->seeds == std::vector<Bytes>{"127.0.50.99:1"});
    CHECK(join->replay);
    const auto filter =
        decode_request(commands::members_filtered, captured("members_filtered").client.at(1));
    REQUIRE(filter);
    CHECK(filter->name == "node-.*");
    CHECK(filter->status == "alive");
    CHECK(filter->tags == format::TextMap{{"role", "web|db"}});
    const auto tags = decode_request(commands::tags, captured("tags").client.at(1));
    REQUIRE(tags);
    CHECK(tags->set == format::TextMap{{"ver", "2"}});
    CHECK(tags->remove == std::vector<Bytes>{"dc"});
}

TEST_CASE("commands: a msgpack header requires Command and Seq, a JSON line only Command") {
    const auto header = [](const char* json, bool seq_required) {
        return decode_header(*parse_json(json, {}), seq_required);
    };
    CHECK(header(R"({"Command":"members"})", false));
    CHECK(header(R"({"Command":"members"})", true).error().text == "request: field Seq is missing");
    CHECK(header(R"({"Seq":1})", false).error().text == "request: field Command is missing");
    CHECK(header(R"({"Command":7})", false).error().text ==
          "request: field Command: expected text, found a number");
    CHECK(header(R"({"Command":"x","Seq":-1})", true).error().text ==
          "request: field Seq: expected a whole number of at least 0, found a number");
}

TEST_CASE("commands: a header carries a minimum index and a maximum wait") {
    const std::string encoded =
        encode(RequestHeader{.command = "members", .seq = 3, .min_index = 42, .max_wait = 2s});
    const auto header = decode_header(object(encoded), /*seq_required=*/true);
    REQUIRE(header);
    CHECK(header->min_index == 42);
    CHECK(header->max_wait == 2s);
    CHECK(header->command == "members");
    CHECK(header->seq == 3);
}

TEST_CASE("commands: a handshake can request extended records") {
    const std::string encoded = encode(HandshakeRequest{.version = 1, .extended = true});
    const auto request = decode_request(commands::handshake, encoded);
    REQUIRE(request);
    CHECK(request->extended);
    CHECK(request->version == 1);
}

TEST_CASE("commands: a command is found only by its exact name") {
    FakeBackend backend;
    const auto is_found = [&](const std::string& name) {
        const std::string reply = TestSession(backend).send(R"({"Command":")" + name + "\"}\n");
        REQUIRE_FALSE(reply.empty());
        return !reply.contains(errors::unsupported_command);
    };
    for (const char* name : {"handshake", "auth", "members", "members-filtered", "join", "leave",
                             "force-leave", "tags", "stats", "stream", "monitor", "stop"}) {
        CAPTURE(name);
        CHECK(is_found(name));
    }
    CHECK_FALSE(is_found("bogus"));
    CHECK_FALSE(is_found(""));
    CHECK_FALSE(is_found("Members"));
}

TEST_CASE("read_plain_header: decodes a plain header, but not a truncated or padded one") {
    const Bytes command = GENERATE(Bytes(), Bytes("members"), Bytes(32, 'x'), Bytes(300, 'x'));
    const std::uint64_t seq = GENERATE(as<std::uint64_t>{}, 0, 127, 128, 65536, UINT64_MAX);
    const std::string encoded = encode(RequestHeader{.command = command, .seq = seq});
    const auto header = read_plain_header(encoded);
    REQUIRE(header);
    CHECK(header->command == command);
    CHECK(header->seq == seq);
    for (std::size_t size = 0; size < encoded.size(); ++size)
        CHECK_FALSE(read_plain_header(BytesView(encoded).substr(0, size)));
    CHECK_FALSE(read_plain_header(encoded + '\0'));
}

TEST_CASE("read_plain_header: leaves other headers to the general decoder") {
    const BytesView other =
        GENERATE(as<BytesView>{}, "\202\243Seq\001\247Command\245stats",
                 "\202\247Command\245stats\243Seq\377", "\202\247Command\300\243Seq\001",
                 "\202\247Command\245stats\243Seg\001",
                 "\203\247Command\245stats\243Seq\001\250MinIndex\007");
    REQUIRE(parse_msgpack(other, {}));
    CHECK_FALSE(read_plain_header(other));
}
