// A std::expected that a function can make by returning either a value or an Error.
//
// Use it for invalid external input, such as bytes from a peer or text from a user. Internal bugs
// are assertions instead, and code that performs I/O reports system failures as std::error_code.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <utility>

namespace muster {

// Identifies the failures that a caller handles differently from the rest.
enum class ErrorCode : std::uint8_t {
    Other,
    NoAgent,            // nothing listens at the API's address
    SocketForbidden,    // the user may not open the API's socket
    AgentSilent,        // the agent accepted the connection but did not reply in time
    AuthRequired,       // the agent requires a token
    UnknownCommand,     // the agent does not implement the command
    HistoryUnreadable,  // the journal could not be read
    LeadershipHeld,     // another command on this host holds the leadership
    KeyUsed,            // another request has claimed the `--once` key
    InvalidExpiry,      // the expiry of a `--once` key is in the past, or beyond the limit
    PastDeadline,       // a query expired before the response was sent
    NotJoined,          // the agent cannot list services before it has joined
    NoInstance,         // no healthy instance matches a pick
    AlreadyAttached,    // another connection is attached to the instance
    NoVoters,           // locks need voters, and the cluster has none
    NoLeader,           // no leader responded in time
    LockLimit,          // there is no room for another lock entry, kept hold or job
    RequestTooLarge,    // the request was not sent, because the agent would close the connection
    SeedDeclined,       // this agent takes the seed for a member of another cluster
    JoinRefused,        // the peer takes this agent for a member of another cluster
    OwnAddress,         // a connection has led back to this agent
    Evicted,            // this host was evicted from its cluster
};

// `text` is for people: it states what went wrong and what was affected. Code branches on `code`,
// never on the text.
struct Error {
    std::string text;
    ErrorCode code = ErrorCode::Other;
};

template <class T>
class [[nodiscard]] Result : public std::expected<T, Error> {
    using Base = std::expected<T, Error>;

public:
    Result(T value) : Base(std::in_place, std::move(value)) {}      // NOLINT: implicit
    Result(Error error) : Base(std::unexpect, std::move(error)) {}  // NOLINT: implicit
};

// The result of an operation that has no value. `return {};` reports success.
template <>
class [[nodiscard]] Result<void> : public std::expected<void, Error> {
public:
    Result() = default;
    Result(Error error) : expected(std::unexpect, std::move(error)) {}  // NOLINT: implicit
};

}  // namespace muster
