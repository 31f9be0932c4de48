// SocketChecks runs TCP and HTTP checks on non-blocking sockets.
//
// One descriptor covers all checks. Call on_readable() when it is readable.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "agent/os/descriptor.h"
#include "agent/services/check.h"

namespace muster::services {

// Receives the result of a check, or nullopt if it was stopped at its timeout.
using CheckDone = std::function<void(std::optional<CheckResult>)>;

class SocketChecks {
public:
    // Call once, before start().
    Result<void> open();
    int descriptor() const { return epoll_.get(); }

    // Connects to `target`. If `request` is not empty, sends it and judges the HTTP response.
    // Unless this returns an error, `done` is called once, from on_readable() or tick().
    Result<void> start(const Endpoint& target, std::string request, TimePoint deadline,
                       CheckDone done);
    void on_readable();
    // Closes the connections that have timed out.
    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    struct Run {
        os::Descriptor socket;
        Endpoint target;
        std::string unsent;
        TimePoint deadline;
        CheckDone done;  // null once it has been called
        bool connected = false;
        Bytes received = {};
        std::size_t total_received = 0;
    };
    using Runs = std::map<int, Run>;  // by descriptor

    // These return false once the connection can be closed.
    bool advance(Run& run) const;
    static bool read_response(Run& run);
    static bool conclude(Run& run, std::optional<CheckResult> result);

    bool watch(int operation, int socket, std::uint32_t events) const;
    Runs::iterator close(Runs::iterator run);

    os::Descriptor epoll_;
    Runs runs_;
};

}  // namespace muster::services
