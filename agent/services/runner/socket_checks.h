// SocketChecks runs TCP and HTTP checks on Asio's sockets.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "agent/net/asio_fwd.h"
#include "agent/services/check.h"

namespace muster::services {

// Receives the result of a check, or nullopt if it was stopped at its timeout.
using CheckDone = std::function<void(std::optional<CheckResult>)>;

class SocketChecks {
public:
    explicit SocketChecks(asio::io_context& io) : io_(io) {}
    // Closes the connections without calling their `done` callbacks.
    ~SocketChecks();
    SocketChecks(const SocketChecks&) = delete;
    SocketChecks& operator=(const SocketChecks&) = delete;

    // Connects to `target`. If `request` is not empty, sends it and judges the HTTP response.
    // `done` is called once, possibly during this call, and may call only next_deadline().
    // REQUIRES: `target` is in its shortest form.
    void start(const Endpoint& target, std::string request, TimePoint deadline, CheckDone done);
    // Delivers the results that have arrived but that the loop has not handled yet.
    void poll();
    // Closes the connections that have timed out.
    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    class Run;

    asio::io_context& io_;
    std::multimap<TimePoint, std::weak_ptr<Run>> runs_;  // by deadline
};

}  // namespace muster::services
