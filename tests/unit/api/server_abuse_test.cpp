// Tests the server with slow, silent, hostile and unauthorised clients, and with too many.
#include "agent/frontends/api/server/server.h"

#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <thread>

#include "tests/support/skip.h"
#include "tests/unit/api/test_session.h"
#include "tests/unit/api/world.h"

using namespace muster;
using namespace muster::api;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;

// ---- clients that misbehave ----

TEST_CASE("Server: garbage closes only its own connection and is counted") {
    World world;
    world.start();
    Peer good(world.config.path);
    for (const char* garbage : {"GET / HTTP/1.1\r\n\r\n", "\x16\x03\x01", "\xc1", "[1,2]\n"}) {
        Peer bad(world.config.path);
        bad.send(garbage);
        world.until([&] { return bad.is_closed(); });
        CHECK(bad.received.empty());
    }
    CHECK(world.refused("not-a-request") == 4);
    CHECK(world.ask(good, stop_line) == stop_reply);
}

TEST_CASE("Server: an incomplete request times out without affecting other clients") {
    Limits limits;
    limits.half_request = 30ms;
    World world(limits);
    world.start();
    const auto beginning = GENERATE(as<std::string>(), "", "{\"Command\":",
                                    "\x82\xa7"
                                    "Comm");
    Peer listener(world.config.path);
    CHECK(world.ask(listener, R"({"Command":"stream"})") == stop_reply);
    Peer silent(world.config.path);
    if (!beginning.empty())
        silent.send(beginning);
    world.until([&] { return silent.is_closed(); });
    CHECK(world.refused("half-request") == 1);
    CHECK(world.notices ==
          std::vector<std::string>{"dropped an API client: it did not finish its request in time"});
    // A client without an incomplete request may stay idle indefinitely.
    CHECK_FALSE(listener.is_closed());
    CHECK(world.ask(listener, stop_line) == stop_reply);
}

TEST_CASE("Server: a header without its body times out") {
    Limits limits;
    limits.half_request = 30ms;
    World world(limits);
    world.start();
    Peer peer(world.config.path);
    peer.send(handshake() + request("join", 2));
    world.until([&] { return peer.is_closed(); });
    CHECK(world.refused("half-request") == 1);
}

TEST_CASE("Server: drops a client that does not read, and serves others meanwhile") {
    Limits limits;
    limits.stalled_write = 100ms;
    World world(limits);
    world.add_members(20'000);
    world.start();
    Peer slow(world.config.path);
    slow.send("{\"Command\":\"members\"}\n");
    Peer good(world.config.path);
    CHECK(world.ask(good, stop_line) == stop_reply);
    CHECK(world.server->stats().connections == 2);
    world.until([&] { return world.refused("stalled-write") == 1; });
    CHECK(world.server->stats().connections == 1);
    CHECK(world.ask(good, stop_line) == stop_reply);
}

TEST_CASE("Server: drops a slow reader only when it stops reading") {
    Limits limits;
    limits.stalled_write = 100ms;
    World world(limits);
    world.add_members(20'000);
    world.start();
    Peer slow(world.config.path);
    slow.send("{\"Command\":\"members\"}\n");
    world.until([&] { return world.server->stats().requests == 1; });
    world.loop.poll();
    for (int i = 0; i < 2; ++i) {
        std::this_thread::sleep_for(limits.stalled_write);
        slow.read_some(std::size_t{64} * 1024);  // too little to make the socket writable
        world.loop.poll();
        CHECK(world.refused("stalled-write") == 0);
    }
    world.until([&] { return world.refused("stalled-write") == 1; });
}

TEST_CASE("Server: at the memory limit, drops the client with the most unread output") {
    Limits limits;
    limits.held_bytes = 4'000'000;
    World world(limits);
    world.add_members(20'000);
    world.start();
    // Each client gets its own list of about 3 MB.
    std::vector<std::unique_ptr<Peer>> slow;
    for (int i = 0; i < 4; ++i) {
        slow.push_back(std::make_unique<Peer>(world.config.path));
        slow.back()->send("{\"Command\":\"members-filtered\",\"Status\":\"alive\"}\n");
    }
    world.until([&] { return world.refused("unread") >= 3; });
    CHECK(world.refused("unread") == 3);
    CHECK_THAT(world.notices.front(), EndsWith("it did not read its replies in time"));
    Peer good(world.config.path);
    CHECK(world.ask(good, stop_line) == stop_reply);
    // A single reply may have any size, even if several clients share it.
    CHECK(world.ask(good, members_line).size() > 1'000'000);
}

TEST_CASE("Server: of two clients with equally much unread, the older one is dropped") {
    Limits limits;
    limits.held_bytes = 4'000'000;
    World world(limits);
    world.add_members(20'000);
    world.start();
    const std::string request = "{\"Command\":\"members-filtered\",\"Status\":\"alive\"}\n";
    auto older = std::make_unique<Peer>(world.config.path);
    older->send(request);
    // Several rounds, so that new sessions also reuse the memory of old ones.
    for (std::uint64_t round = 1; round <= 4; ++round) {
        auto newer = std::make_unique<Peer>(world.config.path);
        newer->send(request);
        world.until([&] { return world.refused("unread") == round; });
        REQUIRE(older->is_closed());
        older = std::move(newer);
    }
}

TEST_CASE("Server: a client may stay idle after it has read a large reply") {
    Limits limits;
    limits.stalled_write = 500ms;
    World world(limits);
    world.add_members(20'000);
    world.start();
    Peer good(world.config.path);
    CHECK(world.ask(good, members_line).size() > 1'000'000);
    // A later client that does not read shows that the timeout has passed.
    Peer slow(world.config.path);
    slow.send("{\"Command\":\"members\"}\n");
    world.until([&] { return world.refused("stalled-write") >= 1; });
    CHECK(world.refused("stalled-write") == 1);
    CHECK_FALSE(good.is_closed());
    CHECK(world.ask(good, stop_line) == stop_reply);
}

TEST_CASE("Server: answers all requests queued behind a slow request and an unread reply") {
    World world;
    world.add_members(2'000);  // fills the socket, but does not congest the session
    world.backend.replies_at_once = false;
    world.start();
    Peer peer(world.config.path);
    peer.send("{\"Command\":\"members\"}\n{\"Command\":\"join\",\"Existing\":[\"a\"]}\n");
    // A few requests, with more bytes than one read returns.
    constexpr std::size_t count = 8;
    for (std::size_t i = 0; i < count; ++i)
        peer.send("{" + std::string(12 * 1024, ' ') + &stop_line[1] + "\n");
    world.until([&] { return !world.backend.pending.empty(); });
    while (world.loop.run_one_for(10ms) > 0) {
    }
    world.backend.complete_one();
    while (world.loop.run_one_for(10ms) > 0) {
    }
    world.until([&] {
        peer.read();
        return std::ranges::count(peer.received, '\n') == count + 2;
    });
    CHECK(peer.received.size() < world.config.limits.queued_bytes);
    CHECK_THAT(peer.received, EndsWith(stop_reply));
}

TEST_CASE("Server: never drops the agent's own connections for being slow") {
    Limits limits;
    limits.half_request = 30ms;
    limits.stalled_write = 30ms;
    World world(limits);
    world.add_members(20'000);
    world.start();
    const BytesView beginnings[] = {"{\"Command\":\"members\"}\n", "{\"Command\":"};
    std::array<int, 2> ours{};
    for (std::size_t i = 0; i < ours.size(); ++i) {
        std::array<int, 2> ends{};
        REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
        world.server->adopt(ends[0], TestSession::full_access());
        ours[i] = ends[1];
        CHECK(::send(ours[i], beginnings[i].data(), beginnings[i].size(), 0) > 0);
    }
    world.until([&] { return world.server->stats().requests == 1; });
    // Ordinary clients that do the same are dropped, although they connected later.
    Peer slow(world.config.path);
    slow.send(beginnings[0]);
    Peer silent(world.config.path);
    silent.send(beginnings[1]);
    world.until([&] {
        return world.refused("stalled-write") >= 1 && world.refused("half-request") >= 1 &&
               world.server->stats().connections == 2;
    });
    for (const int each : ours) {
        CHECK(::send(each, " ", 1, MSG_NOSIGNAL) == 1);
        ::close(each);
    }
}

TEST_CASE("Server: a slow subscriber loses records, receives their count, and continues") {
    Limits limits;
    limits.queued_bytes = 10'000;
    World world(limits);
    world.start();
    Peer peer(world.config.path);
    world.ask(peer, R"({"Command":"stream","Seq":1})");
    peer.received.clear();
    const FakeMember member{.name = "x", .endpoint = {}, .tags = {{"t", std::string(300, 'x')}}};
    std::uint64_t told = 0;
    while (world.server->stats().records_dropped < 100) {
        world.backend.publish_member(MemberEvent::Kind::Update, member);
        ++told;
        world.loop.restart();
        world.loop.poll();
    }
    const std::uint64_t dropped = world.server->stats().records_dropped;
    world.until([&] { return peer.has_line() && peer.received.contains(R"("Event":"lost")"); });
    CHECK_THAT(peer.received,
               EndsWith("\"Event\":\"lost\",\"Lost\":" + std::to_string(dropped) + "}\n"));
    const auto lines = std::ranges::count(peer.received, '\n');
    CHECK(static_cast<std::uint64_t>(lines) == told - dropped + 1);
    peer.received.clear();
    world.backend.publish_member(MemberEvent::Kind::Update, member);
    world.until([&] { return peer.has_line(); });
    CHECK_THAT(peer.received, Contains("member-update"));
}

TEST_CASE("Server: the number of connections is limited") {
    Limits limits;
    limits.connections = 2;
    limits.kept_for_root = 0;
    World world(limits);
    world.start();
    Peer first(world.config.path);
    auto second = std::make_unique<Peer>(world.config.path);
    world.until([&] { return world.server->stats().connections == 2; });
    Peer third(world.config.path);
    world.until([&] { return third.is_closed(); });
    CHECK(world.refused("too-many-connections") == 1);
    CHECK(world.notices ==
          std::vector<std::string>{
              "rejected an API client: 2 clients are connected, which is the limit"});
    second.reset();
    world.until([&] { return world.server->stats().connections == 1; });
    Peer fourth(world.config.path);
    CHECK(world.ask(fourth, stop_line) == stop_reply);
}

TEST_CASE("Server: a full socket still passes on HTTP clients, and only those") {
    Limits limits;
    limits.connections = 1;
    limits.kept_for_root = 0;
    World world(limits);
    world.start();
    std::size_t diverted = 0;
    world.server->on_http([&](const os::Descriptor&) { ++diverted; },
                          [] { return std::size_t{3}; });
    auto first = std::make_unique<Peer>(world.config.path);
    CHECK(world.ask(*first, stop_line) == stop_reply);
    const Peer browser(world.config.path);
    Peer early(world.config.path);
    Peer late(world.config.path);
    Peer surplus(world.config.path);
    world.until([&] { return surplus.is_closed(); });

    browser.send("GET / HTTP/1.1\r\n\r\n");
    early.send("{");
    world.until([&] { return diverted == 1 && early.is_closed(); });
    CHECK(world.refused("too-many-connections") == 2);
    first.reset();
    world.until([&] { return world.server->stats().connections == 0; });
    CHECK(world.ask(late, stop_line) == stop_reply);
}

TEST_CASE("Server: a full socket drops a client that never shows its protocol") {
    Limits limits;
    limits.connections = 0;
    limits.half_request = 30ms;
    World world(limits);
    world.start();
    world.server->on_http([](const os::Descriptor&) {}, [] { return std::size_t{3}; });
    Peer silent(world.config.path);
    world.until([&] { return silent.is_closed(); });
    CHECK(world.refused("too-many-connections") == 1);
}

TEST_CASE("Server: frees a connection that closes during a request or reply") {
    World world;
    world.add_members(20'000);
    world.backend.replies_at_once = false;
    world.start();
    {
        Peer joining(world.config.path);
        joining.send("{\"Command\":\"join\",\"Existing\":[\"a\"]}\n");
        Peer reading(world.config.path);
        reading.send("{\"Command\":\"members\"}\n");
        world.until([&] {
            reading.read();
            return !world.backend.pending.empty() && !reading.received.empty();
        });
    }
    world.backend.complete_one();
    world.until([&] { return world.server->stats().connections == 0; });
}

// ---- permissions ----

TEST_CASE("Server: another user may read, and a write fails with the permitted users") {
    if (::geteuid() != 0)
        return muster::test::skip("only root can become another user");
    World world;
    world.config.mode = 0666;
    world.start();
    std::filesystem::permissions(std::filesystem::path(world.config.path).parent_path(),
                                 std::filesystem::perms(0755));
    int pipe[2];
    REQUIRE(::pipe(pipe) == 0);
    const pid_t child = ::fork();
    if (child == 0) {
        // Use only system calls, because the child has a copy of all the parent's state.
        const int socket = ::socket(AF_UNIX, SOCK_STREAM, 0);
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        std::memcpy(address.sun_path, world.config.path.data(), world.config.path.size());
        const char lines[] = "{\"Command\":\"stop\"}\n{\"Command\":\"leave\"}\n";
        char buffer[4096];
        if (::setuid(65534) != 0 ||
            ::connect(socket, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
            ::write(socket, lines, sizeof lines - 1) < 0) {
            ::_exit(1);
        }
        ::shutdown(socket, SHUT_WR);
        for (ssize_t size = 0; (size = ::read(socket, buffer, sizeof buffer)) > 0;)
            if (::write(pipe[1], buffer, static_cast<std::size_t>(size)) < 0)
                ::_exit(1);
        ::_exit(0);
    }
    ::close(pipe[1]);
    int status = -1;
    world.until([&] { return ::waitpid(child, &status, WNOHANG) == child; });
    char buffer[4096];
    const ssize_t size = ::read(pipe[0], buffer, sizeof buffer);
    ::close(pipe[0]);
    REQUIRE(status == 0);
    REQUIRE(size > 0);
    CHECK(std::string(buffer, static_cast<std::size_t>(size)) ==
          std::string(stop_reply) +
              "{\"Seq\":0,\"Error\":\"permission denied: only root, which runs musterd, may use "
              "this command, not uid 65534 (use sudo)\"}\n");
    CHECK(world.backend.calls.empty());
}
