// Tests the HTTP server, which runs on its own thread while the test starts and stops it.
#include "agent/frontends/http/server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <thread>
#include <vector>

#include "agent/frontends/http/embedded_page.h"

using namespace muster;
using namespace muster::http;

namespace {

// A running server whose API connections are closed, as if the agent had exited.
class RunningServer {
public:
    explicit RunningServer(const std::string& files = {}) {
        Server::Descriptors descriptors{};
        for (int& descriptor : descriptors) {
            std::array<int, 2> ends{};
            REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0,
                                 ends.data()) == 0);
            descriptor = ends[0];
            ::close(ends[1]);
        }
        const Result<void> result = server.start(
            {.listen = *Endpoint::parse("127.0.0.1", 0), .names = {}, .files = files}, descriptors);
        REQUIRE(result);
    }

    // Connects and sends the request. Returns the socket, or -1 on failure.
    int send_request(const std::string& request) const {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_port = htons(server.bound().port());
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        // Several threads call this, and CHECK is not thread-safe.
        if (::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
            ::send(fd, request.data(), request.size(), MSG_NOSIGNAL) !=
                static_cast<ssize_t>(request.size())) {
            ::close(fd);
            return -1;
        }
        return fd;
    }

    // Returns the whole response.
    std::string response(const std::string& method, const std::string& path) const {
        const int fd = send_request(method + " " + path + " HTTP/1.0\r\n\r\n");
        std::string all;
        std::array<char, 4096> room{};
        for (ssize_t got = 0; (got = ::read(fd, room.data(), room.size())) > 0;)
            all.append(room.data(), static_cast<std::size_t>(got));
        ::close(fd);
        return all;
    }
    // Returns the response's status line.
    std::string status_line(const std::string& method, const std::string& path) const {
        const std::string all = response(method, path);
        return all.substr(0, all.find("\r\n"));
    }

    Server server;
};

}  // namespace

TEST_CASE("Server: concurrent clients each receive their own response") {
    const RunningServer running;
    const std::array<std::array<const char*, 3>, 4> wanted{{
        {"GET", "/v1/members", "HTTP/1.0 503 Service Unavailable"},
        {"GET", "/v1/nothing", "HTTP/1.0 404 Not Found"},
        {"POST", "/v1/members", "HTTP/1.0 405 Method Not Allowed"},
        {"HEAD", "/health", "HTTP/1.0 404 Not Found"},
    }};
    std::array<std::string, 4> status_lines;
    std::vector<std::thread> clients;
    clients.reserve(wanted.size());
    for (std::size_t i = 0; i < wanted.size(); ++i) {
        clients.emplace_back(
            [&, i] { status_lines[i] = running.status_line(wanted[i][0], wanted[i][1]); });
    }
    for (std::thread& client : clients)
        client.join();
    for (std::size_t i = 0; i < wanted.size(); ++i)
        CHECK(status_lines[i] == wanted[i][2]);
}

TEST_CASE("Server: stop closes open connections and the listener") {
    RunningServer running;
    const int idle = running.send_request("GET /v1/mem");
    REQUIRE(idle >= 0);
    // A response to a later client shows that the idle connection was accepted.
    CHECK(running.status_line("GET", "/v1/nothing") == "HTTP/1.0 404 Not Found");
    running.server.stop();
    char byte = 0;
    CHECK(::read(idle, &byte, 1) <= 0);
    ::close(idle);
    CHECK(running.send_request("GET / HTTP/1.0\r\n\r\n") == -1);
}

TEST_CASE("find_in_archive: finds a file by its whole name, whatever other files contain") {
    constexpr std::string_view archive = "a.js 8\nb.js 1\nxempty.js 0\nb.js 2\nok";
    CHECK(find_in_archive(archive, "a.js") == "b.js 1\nx");
    CHECK(find_in_archive(archive, "empty.js") == "");
    CHECK(find_in_archive(archive, "b.js") == "ok");
    CHECK_FALSE(find_in_archive(archive, "b.j"));
    CHECK_FALSE(find_in_archive(archive, ""));
}

TEST_CASE("Server: serves the embedded page unless a directory overrides it") {
    using Catch::Matchers::Contains;
    using Catch::Matchers::EndsWith;
    const std::string index(find_in_archive(embedded_page(), "index.html").value());
    const RunningServer embedded;
    CHECK_THAT(embedded.response("GET", "/"),
               Contains("Content-Type: text/html") && EndsWith("\r\n\r\n" + index));
    CHECK_THAT(embedded.response("HEAD", "/"),
               Contains("Content-Length: " + std::to_string(index.size())) && EndsWith("\r\n\r\n"));
    CHECK_THAT(embedded.response("GET", "/absent.js"), Contains("(see /v1/openapi.yaml)"));
    CHECK_THAT(RunningServer("/no/such/directory").response("GET", "/"),
               Contains("404 Not Found") && Contains("the web page is disabled (see http_files)"));
}

TEST_CASE("Server: a failed start closes the API connections") {
    const RunningServer first;
    Server::Descriptors descriptors{};
    for (int& descriptor : descriptors) {
        descriptor = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        REQUIRE(descriptor >= 0);
    }
    Server second;
    const Result<void> result =
        second.start({.listen = first.server.bound(), .names = {}, .files = {}}, descriptors);
    REQUIRE(!result);
    CHECK_THAT(result.error().text,
               Catch::Matchers::Contains("cannot listen for HTTP on 127.0.0.1:"));
    for (const int descriptor : descriptors)
        CHECK(::fcntl(descriptor, F_GETFD) == -1);
}
