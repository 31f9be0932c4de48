// Replays every RPC session captured from two versions of Serf. The same requests must get the same
// response bytes.
#include <algorithm>
#include <catch2/catch.hpp>
#include <ctime>
#include <map>

#include "agent/platform/format/escape.h"
#include "tests/unit/api/fake_backend.h"
#include "tests/unit/api/test_session.h"
#include "tests/unit/api/vectors.h"

using namespace muster;
using namespace muster::api;
using Kind = cluster::QueryReply::Kind;

namespace {

Bytes join_all(const std::vector<Bytes>& objects) {
    Bytes all;
    for (const Bytes& object : objects)
        all += object;
    return all;
}

Value decoded(const Bytes& object) {
    Result<Value> value = parse_msgpack(object, {});
    REQUIRE(value);
    return *std::move(value);
}

Bytes text_of(const Value& record, std::string_view field) {
    const Value* value = record.find(field);
    return value != nullptr && value->text() != nullptr ? *value->text() : Bytes();
}

std::uint64_t number_of(const Value& record, std::string_view field) {
    return record.find(field)->uint().value();
}

// Replays one capture. If it starts mid-session, the handshake and any auth are sent first.
struct Replay {
    explicit Replay(const CapturedSession& its_conversation)
        : conversation(its_conversation), conn(backend, access(), config()) {
        // The agents that the captures were made with.
        backend.add("node-a", "127.0.50.1:7946", {{"dc", "east"}, {"role", "web"}});
        backend.add("node-b", "127.0.50.2:7946", {{"role", "db"}});
        backend.add("node-c", "127.0.50.3:7946");
        const Value first = decoded(conversation.client.front());
        if (text_of(first, "Command") != "handshake" &&
            conversation.id != "command_before_handshake") {
            conn.send(handshake());
            if (access().needs_auth)
                conn.send(request("auth", 2, AuthRequest{.key = "s3cret"}));
        }
        conn.take_output();
    }

    Access access() const {
        Access access = TestSession::full_access();
        access.needs_auth =
            conversation.id.starts_with("auth_") || conversation.id.starts_with("cli_");
        return access;
    }
    ServerConfig config() const {
        ServerConfig config;
        config.auth_key = access().needs_auth ? "s3cret" : "";
        return config;
    }
    Bytes captured_error() const { return text_of(decoded(conversation.server.front()), "Error"); }
    // The body that follows the first reply's header.
    Value captured_body() const { return decoded(conversation.server.at(1)); }
    void send_requests() { conn.send(join_all(conversation.client)); }
    void check_bytes() {
        CHECK(to_hex(conn.take_output()) == to_hex(join_all(conversation.server)));
        CHECK(conn.link.finished == (conversation.server_closed || conversation.id == "cli_leave" ||
                                     conversation.id == "members_filtered_badre"));
    }

    const CapturedSession& conversation;
    FakeBackend backend;
    TestSession conn;
};

// Returns a value as text. Maps and lists of maps are sorted, because Serf's order is arbitrary.
std::string canonical(const Value& value) {
    if (const Value::Map* map = value.map()) {
        std::map<Bytes, std::string> fields;
        for (const Value::Field& field : *map)
            fields[field.key] = canonical(field.value);
        std::string text = "{";
        for (const auto& [key, field] : fields)
            text.append(key).append(":").append(field).append(",");
        return text + "}";
    }
    if (const Value::List* list = value.list()) {
        std::vector<std::string> elements;
        for (const Value& element : *list)
            elements.push_back(canonical(element));
        if (!list->empty() && list->front().map() != nullptr)
            std::ranges::sort(elements);
        std::string text = "[";
        for (const std::string& element : elements)
            text += element + ",";
        return text + "]";
    }
    if (const Bytes* text = value.text())
        return "'" + to_hex(*text) + "'";
    if (const auto number = value.number())
        return std::to_string(*number);
    if (const bool* flag = value.boolean())
        return *flag ? "true" : "false";
    return "nil";
}

void check_ignoring_order(Replay& replay) {
    const std::vector<Value> found = objects_in(replay.conn.take_output());
    REQUIRE(found.size() == replay.conversation.server.size());
    for (std::size_t i = 0; i < found.size(); ++i)
        CHECK(canonical(found[i]) == canonical(decoded(replay.conversation.server[i])));
}

// ---- replay functions ----

void replay_exactly(Replay& replay) {
    replay.send_requests();
    replay.check_bytes();
}

// The backend returns the captured error.
void refused(Replay& replay) {
    replay.backend.error = replay.captured_error();
    replay_exactly(replay);
}

void join(Replay& replay) {
    replay.backend.join_outcome.joined = 2;
    replay_exactly(replay);
}

void join_fail(Replay& replay) {
    const bool is_head = replay.conversation.version == "head";
    replay.backend.join_outcome.failed = {{is_head ? "127.0.50.99:1" : "127.0.50.99",
                                           "dial tcp 127.0.50.99:1: connect: connection refused"}};
    replay.send_requests();
    Bytes expected = join_all(replay.conversation.server);
    if (is_head)  // this version writes "failed" in lower case
        expected[expected.find("failed to join")] = 'F';
    CHECK(to_hex(replay.conn.take_output()) == to_hex(expected));
}

void members(Replay& replay) {
    replay.backend.table.clear();
    const Value body = replay.captured_body();
    for (const Value& member : *body.find("Members")->list()) {
        cluster::Tags tags;
        for (const Value::Field& tag : *member.find("Tags")->map())
            tags[tag.key] = *tag.value.text();
        replay.backend.table.push_back(
            {.name = text_of(member, "Name"),
             .endpoint = *Endpoint::from_bytes(text_of(member, "Addr"), 7946),
             .tags = std::move(tags)});
    }
    replay.send_requests();
    check_ignoring_order(replay);
}

void cli_auth_members(Replay& replay) {
    const bool is_head = replay.conversation.version == "head";
    replay.backend.table.clear();
    replay.backend.add(is_head ? "node-e" : "node-d",
                       is_head ? "127.0.50.5:7946" : "127.0.50.4:7946");
    replay_exactly(replay);
}

void stats(Replay& replay) {
    const Value body = replay.captured_body();
    for (const Value::Field& section : *body.map())
        for (const Value::Field& value : *section.value.map())
            replay.backend.sections[section.key][value.key] = *value.value.text();
    replay.send_requests();
    check_ignoring_order(replay);
}

void coordinate(Replay& replay) {
    const Value body = replay.captured_body();
    const Value& captured = *body.find("Coord");
    cluster::Coordinate coordinate;
    coordinate.adjustment = *captured.find("Adjustment")->number();
    coordinate.error = *captured.find("Error")->number();
    coordinate.height = *captured.find("Height")->number();
    const Value::List& parts = *captured.find("Vec")->list();
    std::ranges::transform(parts, coordinate.vec.begin(),
                           [](const Value& part) { return *part.number(); });
    replay.backend.member_coordinates["node-a"] = coordinate;
    replay_exactly(replay);
}

void keys(Replay& replay) {
    const Value body = replay.captured_body();
    cluster::KeyReport& report = replay.backend.key_report;
    report.error = replay.captured_error();
    report.members = number_of(body, "NumNodes");
    report.responses = number_of(body, "NumResp");
    report.errors = number_of(body, "NumErr");
    for (const Value::Field& message : *body.find("Messages")->map())
        report.messages[message.key] = *message.value.text();
    if (const Value::Map* held = body.find("Keys")->map())
        for (const Value::Field& key : *held)
            report.keys[key.key] = *key.value.uint();
    replay.send_requests();
    check_ignoring_order(replay);
    REQUIRE(replay.backend.calls.size() == 1);
    // The key has reached the backend as bytes.
    const Bytes base64 = replay.conversation.client.size() > 1
                             ? text_of(decoded(replay.conversation.client[1]), "Key")
                             : Bytes();
    CHECK(replay.backend.calls.front().ends_with(" " + format::decode_base64(base64).value()));
}

// The first object is the reply. The others are the cluster's acks and responses.
void query(Replay& replay) {
    replay.send_requests();
    REQUIRE(replay.backend.queries.size() == 1);
    for (const Bytes& object : replay.conversation.server) {
        const Value record = decoded(object);
        const Bytes type = text_of(record, "Type");
        if (type == "ack") {
            replay.backend.answer(0, Kind::Ack, text_of(record, "From"));
        } else if (type == "response") {
            replay.backend.answer(0, Kind::Response, text_of(record, "From"),
                                  text_of(record, "Payload"));
        } else if (type == "done") {
            replay.backend.answer(0, Kind::Done);
        }
    }
    replay.check_bytes();
    CHECK_FALSE(replay.conn.session->is_subscribed());
}

void stream_user_event(Replay& replay) {
    replay.send_requests();
    cluster::IncomingEvent event{.ltime = 1, .name = "e2", .payload = {}, .coalesce = false};
    replay.conn.publish(event);
    replay.check_bytes();
}

// The record of the captured conversation whose field has this value.
Value captured_record(const CapturedSession& conversation, std::string_view field,
                      const char* value) {
    for (const Bytes& object : conversation.server) {
        Value record = decoded(object);
        if (text_of(record, field) == value)
            return record;
    }
    FAIL("no record with " << field << " " << value);
    throw std::logic_error("unreachable");
}

std::vector<std::string> sorted_objects(BytesView bytes) {
    std::vector<std::string> objects;
    for (const Value& object : objects_in(bytes))
        objects.push_back(canonical(object));
    std::ranges::sort(objects);
    return objects;
}

// Replays an event and a query from start to finish on one connection. Records are asynchronous.
// This uses the order of v0.9.4, which differs from head's.
void stream_user_query_respond_stop(Replay& replay) {
    const CapturedSession& conversation = replay.conversation;
    const auto send_request = [&](std::size_t first) {
        replay.conn.send(conversation.client.at(first) + conversation.client.at(first + 1));
    };
    send_request(0);
    send_request(2);
    send_request(4);
    const Value user = captured_record(conversation, "Event", "user");
    const cluster::IncomingEvent event{.ltime = number_of(user, "LTime"),
                                       .name = text_of(user, "Name"),
                                       .payload = text_of(user, "Payload"),
                                       .coalesce = false};
    replay.conn.publish(event);
    const Value asked = captured_record(conversation, "Event", "query");
    cluster::IncomingQuery heard;
    heard.handle = 4711;
    heard.ltime = number_of(asked, "LTime");
    heard.name = text_of(asked, "Name");
    heard.payload = text_of(asked, "Payload");
    replay.conn.publish(heard);
    send_request(6);
    CHECK(replay.backend.calls.back() == "respond 4711 world");
    const Value answer = captured_record(conversation, "Type", "response");
    replay.backend.answer(0, Kind::Response, text_of(answer, "From"), text_of(answer, "Payload"));
    replay.backend.refusal = Error{"failed to respond to key query: response already sent"};
    send_request(8);
    replay.backend.answer(0, Kind::Done);
    send_request(10);
    const Bytes found = replay.conn.take_output();
    if (conversation.version == "v0.9.4")
        CHECK(to_hex(found) == to_hex(join_all(conversation.server)));
    CHECK(sorted_objects(found) == sorted_objects(join_all(conversation.server)));
    replay.conn.publish(event);
    CHECK(replay.conn.take_output().empty());  // stopped
}

// muster sends one record per member change. Serf coalesces changes for a second.
void stream_member(Replay& replay) {
    const CapturedSession& conversation = replay.conversation;
    replay.conn.send(join_all({conversation.client.begin(), conversation.client.begin() + 4}));
    const Value update = captured_record(conversation, "Event", "member-update");
    const Value::List& captured = *update.find("Members")->list();
    const auto publish_all = [&] {
        for (const Value& member : captured) {
            cluster::Tags tags;
            for (const Value::Field& tag : *member.find("Tags")->map())
                tags[tag.key] = *tag.value.text();
            MemberEvent event = event_of(MemberEvent::Kind::Update);
            event.name = text_of(member, "Name");
            event.endpoint = *Endpoint::from_bytes(text_of(member, "Addr"), 7946);
            event.tags = *cluster::encode_tags(tags);
            event.versions = swim::Versions{1, 5, 2, 2, 5, 5};
            event.from = event.to = cluster::Status::Alive;
            replay.conn.publish(event);
        }
    };
    publish_all();
    replay.conn.send(conversation.client.at(4) + conversation.client.at(5));
    const Bytes found = replay.conn.take_output();
    if (captured.size() == 1) {
        CHECK(to_hex(found) == to_hex(join_all(conversation.server)));
    } else {
        Value::List members;
        for (const Value& object : objects_in(found))
            if (text_of(object, "Event") == "member-update")
                members.push_back(object.find("Members")->list()->at(0));
        CHECK(canonical(Value(members)) == canonical(Value(captured)));
    }
    publish_all();
    CHECK(replay.conn.take_output().empty());  // stopped
}

// Converts a Serf log line to a muster log entry.
FakeBackend::LogLine log_line(const Bytes& line) {
    std::tm time{};
    REQUIRE(::strptime(line.c_str(), "%Y/%m/%d %H:%M:%S", &time) != nullptr);
    time.tm_isdst = -1;
    const std::size_t open = line.find('['), close = line.find("] ");
    return {*parse_log_level(line.substr(open + 1, close - open - 1)),
            std::int64_t{::mktime(&time)} * 1'000'000'000, line.substr(close + 2)};
}

// Serf's log records may span several lines. muster escapes the line breaks.
Bytes with_printable_logs(const CapturedSession& conversation) {
    Bytes all;
    for (const Bytes& object : conversation.server) {
        const Bytes line = text_of(decoded(object), "Log");
        if (line.empty()) {
            all += object;
            continue;
        }
        format::MsgpackEncoder encoder(all, /*extended=*/false);
        encoder.begin_map(1);
        encoder.text_field("Log", format::printable(line));
    }
    return all;
}

void monitor(Replay& replay) {
    for (const Bytes& object : replay.conversation.server)
        if (const Bytes line = text_of(decoded(object), "Log"); !line.empty())
            replay.backend.kept_log.push_back(log_line(line));
    replay.backend.kept_log.push_back({LogLevel::Info, 0, "too low a level"});
    replay.send_requests();
    CHECK(to_hex(replay.conn.take_output()) == to_hex(with_printable_logs(replay.conversation)));
}

void monitor_twice(Replay& replay) {
    replay.send_requests();
    for (const Bytes& object : replay.conversation.server) {
        const Bytes line = text_of(decoded(object), "Log");
        if (line.empty())
            continue;
        const FakeBackend::LogLine kept = log_line(line);
        MonitorRecord record({.level = kept.level, .wall_ns = kept.wall_ns, .text = kept.text});
        replay.conn.session->deliver(record);
    }
    replay.check_bytes();
}

// Serf mistakes the body for another request. muster consumes the body and replies once.
void auth_required_with_body(Replay& replay) {
    replay.send_requests();
    const std::vector<Bytes>& server = replay.conversation.server;
    CHECK(to_hex(replay.conn.take_output()) == to_hex(server.at(0) + server.at(1)));
    CHECK(replay.backend.calls.empty());
}

const std::map<std::string, void (*)(Replay&)>& players() {
    static const std::map<std::string, void (*)(Replay&)> all{
        {"join", join},
        {"join_fail", join_fail},
        {"members", members},
        {"members_filtered", members},
        {"members_filtered_none", replay_exactly},
        {"members_filtered_badre", replay_exactly},
        {"event", replay_exactly},
        {"event_nopayload", replay_exactly},
        {"event_toobig", refused},
        {"stats", stats},
        {"get_coordinate", coordinate},
        {"get_coordinate_unknown", replay_exactly},
        {"tags", replay_exactly},
        {"tags_toobig", replay_exactly},
        {"list_keys", keys},
        {"install_key", keys},
        {"install_key_bad", keys},
        {"install_key_notb64", replay_exactly},
        {"use_key", keys},
        {"use_key_unknown", keys},
        {"remove_key_primary", keys},
        {"remove_key", keys},
        {"query", query},
        {"query_default", query},
        {"query_internal_denied", replay_exactly},
        {"query_toobig", refused},
        {"respond_unknown", replay_exactly},
        {"stream_user_query_respond_stop", stream_user_query_respond_stop},
        {"stream_badfilter", replay_exactly},
        {"stream_member", stream_member},
        {"monitor", monitor},
        {"monitor_bad", replay_exactly},
        {"force_leave_unknown", replay_exactly},
        {"force_leave_prune_unknown", replay_exactly},
        {"cli_auth_members", cli_auth_members},
        {"cli_leave", replay_exactly},
        {"handshake_ok", replay_exactly},
        {"handshake_bad_version", replay_exactly},
        {"handshake_duplicate", replay_exactly},
        {"command_before_handshake", replay_exactly},
        {"auth_ok", replay_exactly},
        {"auth_bad", replay_exactly},
        {"auth_required_no_body", replay_exactly},
        {"auth_required_with_body", auth_required_with_body},
        {"unknown_command", replay_exactly},
        {"stop_unknown", replay_exactly},
        {"stream_duplicate_seq", replay_exactly},
        {"monitor_twice", monitor_twice},
        {"stream_user_event", stream_user_event},
        {"query_self_ack_done", query},
        {"minimal_query", query},
        {"join_empty", replay_exactly},
    };
    return all;
}

}  // namespace

TEST_CASE("RpcSession: replies to every captured session with the same bytes as Serf") {
    const std::size_t count = captured_sessions().size();
    REQUIRE(count > players().size());  // some captures differ between the two versions
    const auto index = GENERATE_COPY(range(std::size_t{0}, count));
    const CapturedSession& conversation = captured_sessions()[index];
    CAPTURE(conversation.id, conversation.version);
    const auto player = players().find(conversation.id);
    REQUIRE(player != players().end());
    Replay replay(conversation);
    player->second(replay);
}

TEST_CASE("RpcSession: accepts input that arrives byte by byte") {
    const CapturedSession& conversation = captured("cli_auth_members");
    Replay replay(conversation);
    replay.backend.table.clear();
    replay.backend.add("node-d", "127.0.50.4:7946");
    for (const char c : join_all(conversation.client))
        replay.conn.send(BytesView(&c, 1));
    replay.check_bytes();
}
