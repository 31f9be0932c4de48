// Tests the routes against a scripted agent on socket pairs.
#include "agent/frontends/http/routes.h"

#include <event2/event.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <memory>
#include <optional>

#include "agent/frontends/api/protocol/locks.h"
#include "agent/frontends/api/protocol/session.h"
#include "agent/frontends/api/protocol/status.h"
#include "agent/platform/os/descriptor.h"

using namespace muster;
using namespace muster::http;
using Catch::Matchers::Contains;
using namespace std::chrono_literals;

namespace {

// In the order of Routes::Connections.
enum Link : std::size_t {
    Current,
    Past,
    LongPolls,
    Rings,
    Broadcast,
    Changes,
    Locks,
    Leader,
    Doctor
};

class RoutesFixture {
public:
    RoutesFixture() {
        for (std::size_t i = 0; i < clients_.size(); ++i) {
            std::array<int, 2> ends{};
            REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0,
                                 ends.data()) == 0);
            clients_[i] = std::make_unique<ApiClient>(base_.get(), clock_, ends[0]);
            agent_[i] = os::Descriptor(ends[1]);
            CHECK(receive<api::HandshakeRequest>(Link{i}, "handshake").error_codes);
            reply(Link{i}, {}, "");
        }
        const auto& [current, past, long_poll, rings, broadcast, changes, locks, leader, doctor] =
            clients_;
        routes_.emplace(
            clock_,
            Routes::Connections{*current, *past, *long_poll, *rings, *broadcast, *changes, *locks,
                                *leader, *doctor, [this] { return revision_; }},
            [] {});
    }

    void announce() { ++revision_; }
    std::int64_t wall_now() { return clock_.wall(clock_.now()); }

    void get(const std::string& path, const QueryParams& parameters = {}) {
        response_.reset();
        REQUIRE(
            routes_->handle(path, parameters, [this](const Response& each) { response_ = each; }));
    }
    // Waits for the response to the last get().
    const Response& response() {
        while (!response_)
            REQUIRE(event_base_loop(base_.get(), EVLOOP_ONCE) == 0);
        return *response_;
    }

    // Reads the next request of a connection, which must be `command`.
    template <class Request>
    Request receive(Link link, std::string_view command) {
        const auto header = api::decode<api::RequestHeader>(next_value(link), "header");
        REQUIRE(header);
        REQUIRE(header->command == command);
        seq_ = header->seq;
        if (std::is_same_v<Request, api::NoBody>)
            return {};
        const auto request = api::decode<Request>(next_value(link), command);
        REQUIRE(request);
        return *request;
    }
    // Replies to the last request that was received.
    void reply(Link link, api::ResponseHeader header, const std::string& body) {
        header.seq = seq_;
        REQUIRE(os::write_all(agent_[link].get(), api::encode(header) + body));
    }
    void close_agent() {
        for (const os::Descriptor& each : agent_)
            REQUIRE(::shutdown(each.get(), SHUT_WR) == 0);
    }

private:
    api::Value next_value(Link link) {
        constexpr api::ValueLimits limits{.values = 1000, .depth = 16};
        // The first pass may read a reply, and the second then sends the request that it causes.
        for (int pass = 0; pass < 2; ++pass)
            REQUIRE(event_base_loop(base_.get(), EVLOOP_NONBLOCK) == 0);
        api::Framer framer(api::Framing::Msgpack, 4096, limits);
        std::string bytes;
        do {
            REQUIRE(::read(agent_[link].get(), &bytes.append(1, '\0').back(), 1) == 1);
        } while (framer.scan(bytes) == api::Framer::Outcome::Incomplete);
        return *api::parse_msgpack(bytes, limits);
    }

    std::unique_ptr<event_base, void (*)(event_base*)> base_{event_base_new(), &event_base_free};
    os::Clock clock_;
    std::array<os::Descriptor, 9> agent_;
    std::array<std::unique_ptr<ApiClient>, 9> clients_;
    std::optional<Routes> routes_;
    std::optional<Response> response_;
    std::uint64_t seq_ = 0;
    std::uint64_t revision_ = 0;
};

}  // namespace

TEST_CASE_METHOD(RoutesFixture, "Routes: a closed API connection gives 503, not 404") {
    const std::string path = GENERATE("/v1/members", "/v1/leader", "/v1/ring", "/v1/ring/status",
                                      "/v1/history", "/metrics", "/healthz/live");
    INFO(path);
    close_agent();
    get(path);
    CHECK(response().status == unavailable);
}

TEST_CASE_METHOD(RoutesFixture, "Routes: the status depends on the error's code, not its text") {
    get("/v1/history");
    receive<api::HistoryRequest>(Past, "history");
    const std::string body = api::encode(api::HistoryReply{});
    SECTION("a rejected request") {
        reply(Past, {.error = "the history cannot be read: "}, body);
        CHECK(response().status == not_found);
    }
    SECTION("an unreadable history") {
        reply(Past, {.error = "any text", .code = "history-unreadable"}, body);
        CHECK(response().status == unavailable);
        CHECK(*response().body == "{\"error\":\"any text\"}\n");
    }
    SECTION("a reply that cannot be decoded") {
        reply(Past, {}, "\x01");
        CHECK(response().status == unavailable);
    }
}

TEST_CASE_METHOD(RoutesFixture, "Routes: a rejected command without arguments gives 503") {
    get("/v1/coordinates");
    receive<api::NoBody>(Current, "coordinates");
    reply(Current, {.error = "disabled"}, api::encode(api::CoordinatesReply{}));
    CHECK(response().status == unavailable);
}

TEST_CASE_METHOD(RoutesFixture, "Routes: history and explain pass on their parameters") {
    const std::int64_t before = wall_now();
    get("/v1/history", {{"from", "7"}, {"limit", "10"}, {"member", "n3"}, {"since", "1h"}});
    const std::int64_t after = wall_now();
    const auto request = receive<api::HistoryRequest>(Past, "history");
    CHECK(request.from == 7);
    CHECK(request.limit == 10);
    CHECK(request.member == "n3");
    CHECK(request.since_ns >= before - Duration(1h + 1s).count());
    CHECK(request.since_ns <= after - Duration(1h - 1s).count());
    reply(Past, {}, api::encode(api::HistoryReply{.oldest = 1, .newest = 3, .next = 7}));
    CHECK(*response().body ==
          "{\"oldest\":1,\"newest\":3,\"next\":4,\"more\":false,\"changes\":[]}\n");

    get("/v1/explain", {{"member", "n3"}});
    CHECK(receive<api::ExplainRequest>(Past, "explain").member == "n3");
}

TEST_CASE_METHOD(RoutesFixture, "Routes: each kind of ring request uses its own connection") {
    get("/v1/ring", {{"ring", "cache"}});
    const auto current = receive<api::RingRequest>(Rings, "ring");
    CHECK(current.ring == "cache");
    CHECK_FALSE(current.is_historical());
    get("/v1/ring", {{"at", "7"}});
    CHECK(receive<api::RingRequest>(Past, "ring").seq == 7);
    get("/v1/ring", {{"at", "1970-01-01T00:00:01Z"}});
    CHECK(receive<api::RingRequest>(Past, "ring").time_ns == 1'000'000'000);
}

TEST_CASE_METHOD(RoutesFixture, "Routes: only a change of the ring ends a cached ring status") {
    const auto get_status = [this](const Bytes& fingerprint) {
        announce();
        get("/v1/ring/status", {{"ring", "cache"}});
        CHECK(receive<api::RingRequest>(Rings, "ring").ring == "cache");
        reply(Rings, {}, api::encode(api::RingReply{.fingerprint = fingerprint}));
    };
    for (const Bytes fingerprint : {"aa", "bb"}) {
        get_status(fingerprint);
        CHECK(receive<api::RingStatusRequest>(Broadcast, "ring-status").ring == "cache");
        reply(Broadcast, {}, api::encode(api::RingStatusReply{.fingerprint = fingerprint}));
        const Response first = response();
        CHECK_THAT(*first.body, Contains(fingerprint));
        get_status(fingerprint);
        CHECK(response().body == first.body);
    }
}

TEST_CASE_METHOD(RoutesFixture, "Routes: responses from the cache share one body") {
    get("/v1/ring/status");
    receive<api::RingRequest>(Rings, "ring");
    reply(Rings, {}, api::encode(api::RingReply{}));
    receive<api::RingStatusRequest>(Broadcast, "ring-status");
    reply(Broadcast, {}, api::encode(api::RingStatusReply{.ring = "default"}));
    const Response first = response();
    CHECK_THAT(*first.body, Contains(R"({"ring":"default",)"));
    get("/v1/ring/status");
    CHECK(response().body == first.body);
}

TEST_CASE_METHOD(RoutesFixture, "Routes: an announcement also ends a long-lived cached reply") {
    get("/v1/locks");
    receive<api::LocksRequest>(Locks, "locks");
    reply(Locks, {}, api::encode(api::LocksReply{}));
    CHECK_THAT(*response().body, !Contains("migrate"));
    announce();
    get("/v1/locks");
    receive<api::LocksRequest>(Locks, "locks");
    reply(Locks, {}, api::encode(api::LocksReply{{{.name = "migrate"}}}));
    CHECK_THAT(*response().body, Contains("migrate"));
}

TEST_CASE_METHOD(RoutesFixture, "Routes: invalid parameters give 400") {
    const auto [path, parameters, text] = GENERATE(table<std::string, QueryParams, std::string>({
        {"/v1/history", {{"since", "12"}}, "not a change number"},
        {"/v1/history", {{"since", "1h"}, {"until", "2h"}}, "is empty"},
        {"/v1/explain", {}, "parameter 'member' is required"},
        {"/v1/info", {{"x", "1"}}, "this path takes no parameters"},
        {"/v1/leader", {{"x", "1"}}, "valid parameters: index, wait"},
        // Ignoring a filter that the path does not have would return everything.
        {"/metrics", {{"tag.role", "web"}}, "unknown parameter 'tag.role'"},
        {"/v1/history",
         {{"tag.role", "web"}},
         "unknown parameter 'tag.role' (valid parameters: from, limit, member, since, until)"},
    }));
    get(path, parameters);
    CHECK(response().status == bad_request);
    CHECK_THAT(*response().body, Contains(text));
}

TEST_CASE_METHOD(RoutesFixture, "Routes: services give 503 until the agent has joined") {
    get(GENERATE("/v1/services", "/v1/sd"));
    receive<api::ServicesRequest>(Current, "services");
    reply(Current, {.error = "not joined yet", .code = "not-joined"},
          api::encode(api::ServicesReply{}));
    CHECK(response().status == unavailable);
}

TEST_CASE_METHOD(RoutesFixture, "Routes: a long poll of services returns a fresh list") {
    get("/v1/services", {{"index", "41"}});
    receive<api::ServicesRequest>(Current, "services");
    reply(Current, {}, api::encode(api::ServicesReply{.index = 41}));
    receive<api::NoBody>(LongPolls, "members");
    announce();
    reply(LongPolls, {}, "\x82\xA5Index\x2A\xA7Members\x90");  // index 42, no members
    receive<api::ServicesRequest>(Current, "services");
    reply(Current, {}, api::encode(api::ServicesReply{.index = 42}));
    CHECK(*response().body == "{\"index\":42,\"instances\":[],\"incomplete\":[],\"doubted\":[]}\n");
}

TEST_CASE_METHOD(RoutesFixture, "Routes: locks are filtered from one shared list") {
    get("/v1/locks", {{"name", "b"}});
    CHECK(receive<api::LocksRequest>(Locks, "locks").name.empty());
    reply(Locks, {}, api::encode(api::LocksReply{{{.name = "a"}, {.name = "b", .limit = 2}}}));
    CHECK_THAT(*response().body,
               Catch::StartsWith(
                   R"({"locks":[{"name":"b","limit":2,"holders":[],"waiters":[]}],"index":)"));
    get("/v1/locks", {{"name", std::string(65, 'x')}});
    CHECK(response().status == bad_request);
}

TEST_CASE_METHOD(RoutesFixture,
                 "Routes: locks are empty without voters, and 503 without a leader") {
    const auto [code, status] =
        GENERATE(table<const char*, int>({{"no-voters", 200}, {"no-leader", unavailable}}));
    get("/v1/locks");
    receive<api::LocksRequest>(Locks, "locks");
    reply(Locks, {.error = "why", .code = code}, api::encode(api::NoBody{}));
    CHECK(response().status == status);
    CHECK_THAT(*response().body,
               Contains(status == 200 ? R"({"locks":[],"reason":"why")" : R"({"error":"why")"));
}

TEST_CASE_METHOD(RoutesFixture, "Routes: a pending list of locks delays no other request") {
    get("/v1/locks");
    receive<api::LocksRequest>(Locks, "locks");
    get("/v1/coordinates");
    receive<api::NoBody>(Current, "coordinates");
    reply(Current, {}, api::encode(api::CoordinatesReply{}));
    CHECK(response().status == 200);
}

TEST_CASE_METHOD(RoutesFixture, "Routes: a pending doctor or leader delays no health probe") {
    get("/v1/doctor");
    receive<api::NoBody>(Doctor, "doctor");
    get("/v1/leader");
    receive<api::NoBody>(Leader, "leader");
    get("/healthz/live");
    receive<api::NoBody>(Current, "stats");
    reply(Current, {}, api::encode(api::NoBody{}));
    CHECK(response().status == 200);
}
