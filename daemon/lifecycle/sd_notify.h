// A minimal sd_notify(3): sends datagrams of NAME=VALUE lines to the service manager's socket.
// Sending never blocks, and running without a service manager is not an error.
#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "swim/base/time.h"

namespace muster {

using VariableLookup = std::function<const char*(const char* name)>;  // null if unset

// Returns the watchdog timeout from WATCHDOG_USEC, or nullopt if it is unset or invalid, or if
// WATCHDOG_PID names a process other than `pid`.
std::optional<Duration> watchdog_timeout(const VariableLookup& variable, pid_t pid);

// Thread safety: send() may be called from any thread.
class NotifySocket {
public:
    // `address` is the value of NOTIFY_SOCKET: a path, or '@' and an abstract name. If it is null
    // or has any other form, send() does nothing.
    explicit NotifySocket(const char* address);
    ~NotifySocket();
    NotifySocket(const NotifySocket&) = delete;
    NotifySocket& operator=(const NotifySocket&) = delete;

    bool is_open() const { return fd_ >= 0; }
    // Sends `message` as one datagram, unless it is empty. Returns false if sending failed, for
    // example because the manager is busy. The caller should then retry later.
    bool send(std::string_view message) const;

private:
    int fd_ = -1;
    std::string name_;  // in sun_path format
};

}  // namespace muster
