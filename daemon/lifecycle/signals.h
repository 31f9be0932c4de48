// Delivers SIGTERM, SIGINT, SIGUSR1 and SIGHUP through a signalfd, so that the event loop handles
// them like any other input. The signals are blocked in every thread that starts after
// construction. Child processes must unblock them.
//
// Thread safety: construct before any thread starts, and use on one thread.
#pragma once

#include <vector>

#include "daemon/lifecycle/shutdown_mode.h"
#include "swim/base/result.h"

namespace muster {

class Signals {
public:
    // Throws std::system_error on failure.
    Signals();
    ~Signals();
    Signals(const Signals&) = delete;
    Signals& operator=(const Signals&) = delete;

    int fd() const { return fd_; }
    struct Received {
        std::vector<ShutdownRequest> shutdown_requests;  // SIGTERM, SIGINT and SIGUSR1
        bool reload = false;                             // SIGHUP
    };
    // Returns the signals received since the last call.
    Received take() const;

private:
    int fd_;
};

}  // namespace muster
