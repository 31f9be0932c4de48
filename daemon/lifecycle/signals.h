// SIGTERM, SIGINT, SIGUSR1 and SIGHUP as bytes on a descriptor, so that the loop meets them like
// anything else. The signals are blocked in every thread that starts after this object was made;
// children must unblock them.
#pragma once

#include <vector>

#include "daemon/lifecycle/shutdown_mode.h"
#include "swim/base/result.h"

namespace muster {

class Signals {
public:
    // Throws std::system_error if the kernel refuses.
    Signals();
    ~Signals();
    Signals(const Signals&) = delete;
    Signals& operator=(const Signals&) = delete;

    int fd() const { return fd_; }
    // What has come since the last call.
    struct Taken {
        std::vector<EndingWish> ends;  // SIGTERM and SIGINT; SIGUSR1: to be started again
        bool reload = false;           // SIGHUP
    };
    Taken take() const;

private:
    int fd_;
};

}  // namespace muster
