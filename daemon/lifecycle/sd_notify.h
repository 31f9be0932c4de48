// sd_notify of our own: datagrams of NAME=VALUE lines to the socket that a service manager names in
// the environment (sd_notify(3)). Sending never waits, and nobody who listens is no error.
#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "swim/base/time.h"

namespace muster {

using Variable = std::function<const char*(const char* name)>;  // null: not set

// How often the manager must hear of a process, by WATCHDOG_USEC and WATCHDOG_PID; none: it does
// not wait for this one. `pid`: our own.
std::optional<Duration> watchdog_of(const Variable& variable, pid_t pid);

class NotifySocket {
public:
    // NOTIFY_SOCKET: a path, or an abstract name after '@'. Null, empty or of another form: nothing
    // is sent.
    explicit NotifySocket(const char* address);
    ~NotifySocket();
    NotifySocket(const NotifySocket&) = delete;
    NotifySocket& operator=(const NotifySocket&) = delete;

    bool is_open() const { return fd_ >= 0; }
    // One datagram. Empty: none. A manager that is busy misses it (false): say it again later.
    bool send(std::string_view message) const;

private:
    int fd_ = -1;
    std::string name_;  // as sun_path has it
};

}  // namespace muster
