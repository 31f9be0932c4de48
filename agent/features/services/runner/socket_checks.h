// SocketChecks runs TCP and HTTP checks on Asio's sockets.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "agent/features/services/check.h"
#include "agent/platform/net/asio_fwd.h"

namespace muster::services {

class SocketChecks {
public:
    explicit SocketChecks(asio::io_context& io) : io_(io) {}
    // Closes the connections without calling their `done` callbacks.
    ~SocketChecks();
    SocketChecks(const SocketChecks&) = delete;
    SocketChecks& operator=(const SocketChecks&) = delete;

    // Checks the first of `targets` that accepts a connection. `done` is called once, possibly
    // during this call, and may call only start() and next_deadline(). REQUIRES: `targets` is not
    // empty.
    void start(const CheckSpec& spec, std::vector<Endpoint> targets, TimePoint deadline,
               CheckDone done);
    // Delivers the results that the loop has not handled yet, for the checks that tick() would
    // stop.
    void poll(TimePoint now);
    // Closes the connections that have timed out.
    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    class Run;

    asio::io_context& io_;
    std::multimap<TimePoint, std::weak_ptr<Run>> runs_;  // by deadline
};

}  // namespace muster::services
