#include "tests/unit/cli/agent.h"

#include <condition_variable>
#include <mutex>

#include "agent/frontends/api/handlers/all.h"

namespace muster::cli {

RecordingTerminal::RecordingTerminal() = default;

RecordingTerminal::~RecordingTerminal() = default;

bool RecordingTerminal::out(std::string_view text) {
    output += text;
    ++writes;
    return writes != fails_at;
}

bool RecordingTerminal::err(std::string_view text) {
    errors += text;
    return true;
}

Result<std::string> RecordingTerminal::in(std::size_t limit) {
    if (input.size() > limit)
        return Error{"too much"};
    return input;
}

Result<std::string> RecordingTerminal::in_part() {
    std::string part = input.substr(0, part_size);
    input.erase(0, part.size());
    return part;
}

bool RecordingTerminal::is_interactive() const {
    return interactive;
}

Agent::Agent() {
    config.path = directory_ / "muster.sock";
    backend.add("n1", "10.0.0.1:7946", {{"role", "web"}});
    backend.add("n2", "10.0.0.2:7946", {{"role", "db"}});
    backend.name = "n1";
}

Agent::~Agent() {
    if (thread_.joinable()) {
        asio::post(loop, [this] {
            server_->stop();
            loop.stop();
        });
        thread_.join();
    }
    server_.reset();
}

void Agent::start() {
    server_ =
        std::make_unique<api::Server>(loop, api::make_application(backend.interfaces), config);
    const Result<void> result = server_->start();
    REQUIRE(result);
    thread_ = std::thread([this] { loop.run(); });
}

void Agent::later(std::function<void()> what) {
    asio::post(loop, std::move(what));
}

void Agent::stop() {
    server_->stop();
}

void Agent::restart() {
    server_->stop();
    server_ =
        std::make_unique<api::Server>(loop, api::make_application(backend.interfaces), config);
    if (!server_->start())
        std::abort();
}

Endpoint Agent::rpc() const {
    return server_->rpc_endpoint();
}

struct Pause::Gate {
    std::mutex mutex;
    std::condition_variable changed;
    bool stands = false;
    bool ended = false;
    bool gave_up = false;
};

Pause::Pause(Agent& agent) : gate_(std::make_shared<Gate>()) {
    agent.later([gate = gate_] {
        std::unique_lock lock(gate->mutex);
        gate->stands = true;
        gate->changed.notify_all();
        gate->gave_up =
            !gate->changed.wait_for(lock, std::chrono::seconds(30), [&] { return gate->ended; });
    });
    std::unique_lock lock(gate_->mutex);
    gate_->changed.wait(lock, [this] { return gate_->stands; });
}

Pause::~Pause() {
    end();
}

bool Pause::end() const {
    const std::lock_guard lock(gate_->mutex);
    gate_->ended = true;
    gate_->changed.notify_all();
    return !gate_->gave_up;
}

Outcome muster_at(const Agent& agent, const std::vector<std::string>& arguments,
                  std::string input) {
    RecordingTerminal terminal;
    terminal.input = std::move(input);
    const std::string path = agent.config.path;
    const ExitStatus status = run(arguments, {.muster_api = path.c_str()}, terminal);
    return {status, terminal.output, terminal.errors};
}

}  // namespace muster::cli
