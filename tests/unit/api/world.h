// Runs an API server and its clients on real sockets in one thread. Client sockets are read between
// loop iterations, so tests wait for conditions and do not sleep.
#pragma once

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <asio/io_context.hpp>
#include <catch2/catch.hpp>
#include <cstring>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/frontends/api/server/server.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/api/fake_backend.h"

namespace muster::api {

// A client socket that reads only when the test calls it.
class Peer {
public:
    explicit Peer(const std::string& path);
    explicit Peer(const Endpoint& endpoint);
    Peer(const Peer&) = delete;
    Peer& operator=(const Peer&) = delete;
    ~Peer();

    void send(BytesView bytes) const;
    void end_sending() const;
    // Appends all available bytes to `received`.
    void read();
    // Reads at most `size` bytes.
    void read_some(std::size_t size);
    bool has_line();
    bool is_closed();

    std::string received;
    bool closed = false;

private:
    int socket_;
};

struct World {
    ~World();
    World(const World&) = delete;
    World& operator=(const World&) = delete;
    explicit World(Limits limits = {});
    void start();
    std::string start_error();
    // Runs the loop until the condition holds.
    void until(const std::function<bool()>& condition);
    // Sends one JSON line and returns the response.
    std::string ask(Peer& peer, const std::string& line);
    std::uint64_t refused(const char* reason) const;
    void add_members(int count);

    TempDir directory;
    asio::io_context loop;
    FakeBackend backend;
    ServerConfig config;
    std::vector<std::string> notices;
    std::unique_ptr<Server> server;
};

inline constexpr char stop_line[] = R"({"Command":"stop"})";
inline constexpr char stop_reply[] = "{\"Seq\":0,\"Error\":\"\"}\n";
inline constexpr char members_line[] = R"({"Command":"members"})";

}  // namespace muster::api
