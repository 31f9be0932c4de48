// An in-process fake agent for the CLI tests. The server's loop runs on its own thread, so a test
// must change the backend before start() or through later().
#pragma once

#include <unistd.h>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <catch2/catch.hpp>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "agent/frontends/api/server/server.h"
#include "cli/cli.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/api/fake_backend.h"

namespace muster::cli {

class RecordingTerminal final : public Terminal {
public:
    RecordingTerminal();
    ~RecordingTerminal() override;

    bool out(std::string_view text) override;
    bool err(std::string_view text) override;
    Result<std::string> in(std::size_t limit) override;
    Result<std::string> in_part() override;
    bool is_interactive() const override;

    std::string input;
    std::string output;
    std::string errors;
    std::size_t part_size = 4096;  // of in_part(), which removes it from `input`
    int writes = 0;
    int fails_at = 0;
    bool interactive = false;
};

class Agent {
public:
    Agent();
    ~Agent();
    void start();
    // Posts a function to the server's loop.
    void later(std::function<void()> what);
    void stop();
    // Disconnects all clients and starts a new server on the same socket. Call in the loop.
    void restart();
    Endpoint rpc() const;

    asio::io_context loop;
    api::FakeBackend backend;
    api::ServerConfig config;

private:
    asio::executor_work_guard<asio::io_context::executor_type> work_{loop.get_executor()};
    std::unique_ptr<api::Server> server_;
    std::thread thread_;
    TempDir directory_;
};

// Blocks the agent's loop until end() is called, for at most 30 s.
class Pause {
public:
    explicit Pause(Agent& agent);
    ~Pause();
    // Resumes the loop. Returns false if the 30 s had already passed.
    bool end() const;

private:
    struct Gate;
    std::shared_ptr<Gate> gate_;
};

struct Outcome {
    ExitStatus status;
    std::string output;
    std::string errors;
};

Outcome muster_at(const Agent& agent, const std::vector<std::string>& arguments,
                  std::string input = {});

}  // namespace muster::cli
