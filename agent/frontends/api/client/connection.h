// A blocking connection to an agent. It sends bytes and receives msgpack objects, with deadlines.
//
// Thread safety: use a Connection from one thread at a time. Another thread can interrupt a wait
// through `cancel_fd`.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "agent/frontends/api/wire/framer.h"
#include "agent/frontends/api/wire/value.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::api {

using Clock = std::chrono::steady_clock;
// nullopt means no deadline.
using Deadline = std::optional<Clock::time_point>;

// Returns the timeout for poll() in milliseconds, rounded up, or -1 if there is no deadline.
int poll_timeout_until(Deadline deadline);
// Waits until `descriptor` is readable. Returns false if the deadline passes or `cancel_fd` is
// readable. Either descriptor may be -1.
bool wait_for_input(int descriptor, Deadline deadline, int cancel_fd = -1);

class Connection {
public:
    // When `cancel_fd` becomes readable, waits end as if their deadline had passed. Pass -1 to
    // disable cancellation.

    // Connects to a Unix socket. Errors name the path.
    static Result<Connection> open_unix(const std::string& path, int cancel_fd = -1);
    // Connects over TCP. `address` is HOST:PORT, and HOST may be a name.
    static Result<Connection> open_tcp(const std::string& address, Deadline deadline,
                                       int cancel_fd = -1);

    Connection(Connection&& other) noexcept;
    Connection& operator=(Connection&&) = delete;
    ~Connection();

    Result<void> send(BytesView bytes, Deadline deadline);
    // Returns the next object, or nullopt if the deadline passes.
    Result<std::optional<Value>> receive(Deadline deadline);
    // Returns true if at least part of an object can be read without blocking.
    bool has_input();
    int descriptor() const { return descriptor_; }
    const std::string& peer() const { return peer_; }

private:
    Connection(int descriptor, std::string peer, int cancel_fd);
    Result<bool> fill(Deadline deadline);
    Error closed_error(const std::string& detail = {}) const;

    int descriptor_;
    int cancel_fd_;
    std::string peer_;           // for error messages
    bool received_any_ = false;  // at least one byte has arrived
    Bytes received_;
    Framer framer_;
};

}  // namespace muster::api
