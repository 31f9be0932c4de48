// A blocking connection to an agent: bytes out, msgpack objects in, each within a deadline.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "agent/api/messages/splitter.h"
#include "agent/api/messages/value.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::api {

using Clock = std::chrono::steady_clock;
// None: however long it takes.
using Deadline = std::optional<Clock::time_point>;

// So an error begins that no waiting mends.
inline constexpr std::string_view no_permission = "no permission to connect to ";
// And so one that the start of an agent mends.
inline constexpr std::string_view no_agent = "no agent answers at ";
inline constexpr std::string_view silent_agent = "the agent does not answer";

class Connection {
public:
    // `given_up_by`, here and below: a descriptor; as soon as it can be read nothing is waited for
    // any more, as if the deadline had passed. -1: none.

    // The error says where nobody answered.
    static Result<Connection> open_unix(const std::string& path, int given_up_by = -1);
    // `address` is HOST:PORT; the host may be a name.
    static Result<Connection> open_tcp(const std::string& address, Deadline deadline,
                                       int given_up_by = -1);

    Connection(Connection&& other) noexcept;
    Connection& operator=(Connection&&) = delete;
    ~Connection();

    std::optional<Error> send(BytesView bytes, Deadline deadline);
    // The next object. None: the deadline has passed.
    Result<std::optional<Value>> receive(Deadline deadline);
    // An object, or a part of one, can be read without waiting.
    bool has_input();
    int descriptor() const { return descriptor_; }
    const std::string& peer() const { return peer_; }

private:
    Connection(int descriptor, std::string peer, int given_up_by);
    Result<bool> fill(Deadline deadline);
    Error closed(const std::string& why = {}) const;

    int descriptor_;
    int given_up_by_;
    std::string peer_;    // for error texts
    bool heard_ = false;  // anything from it
    Bytes received_;
    Splitter splitter_;
};

}  // namespace muster::api
