// Command descriptors, and the headers of requests and replies (docs/protocol/rpc.md section 4).
//
// Each feature's header in this folder defines its requests, its replies and its descriptors in
// namespace `commands`. The server, the blocking client and HTTP all work from those descriptors.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "agent/frontends/api/wire/schema.h"

namespace muster::api {

// The agent closes a connection that sends a larger request.
inline constexpr std::size_t max_request_bytes = std::size_t{1} << 20;

// The request of a command that takes no arguments, or the reply of one that returns nothing.
struct NoBody {
    static Fields fields() { return {}; }
};

// TakeLocks covers leases and claims of jobs, Register covers registered instances, and App
// covers this member's tags, user events and leading. WriteKeys covers settings and member data,
// and its handlers must check the key. Write includes them all, and covers everything else that
// acts on the cluster or reveals its keys.
enum class Permission : std::uint8_t { Read, TakeLocks, Register, App, WriteKeys, Write };

// What is known about a command regardless of its types.
struct CommandInfo {
    enum Trait : unsigned {
        Serf = 1U << 0U,           // Serf's agent has this command too
        Slow = 1U << 1U,           // a read that may take minutes, as any write may
        WaitsForIndex = 1U << 2U,  // honours the header's MinIndex
        ExtendedReply = 1U << 3U,  // the reply has no body for Serf's clients
        BeforeAuth = 1U << 4U,     // allowed before the client has authenticated
        PerConnection = 1U << 5U,  // streams, or depends on its connection; HTTP refuses it
    };

    std::string_view name;
    Permission permission;
    unsigned traits;
    bool has_request_body;
    bool returns_body;

    bool is(Trait trait) const { return (traits & trait) != 0; }
    // Returns true if a body follows the reply's header. It does so even after an error.
    bool has_reply_body(bool extended) const {
        return returns_body && (extended || !is(ExtendedReply));
    }
};

template <class RequestType, class ReplyType>
struct Command : CommandInfo {
    using Request = RequestType;
    using Reply = ReplyType;

    constexpr Command(std::string_view command, Permission needs, unsigned flags = 0)
        : CommandInfo{command, needs, flags, !std::is_same_v<Request, NoBody>,
                      !std::is_same_v<Reply, NoBody>} {}

    // Returns the msgpack that follows the request's header.
    std::string encode_request(const Request& request) const {
        return has_request_body ? encode(request) : std::string();
    }
    Result<Reply> decode_reply(const Value& body) const {
        return decode<Reply>(body, std::string(name) + " reply");
    }
};

namespace commands {
using enum Permission;
using enum CommandInfo::Trait;
}  // namespace commands

// In msgpack the body is a second object. In JSON the header and the body are one object.
// muster's own options are in the header, because some commands have no body.
struct RequestHeader {
    Bytes command = {};
    std::uint64_t seq = 0;
    std::uint64_t min_index = 0;  // the reply waits until the view has this index
    Duration max_wait = {};       // limits that wait; zero selects the server's limit
    bool for_good = false;        // for `leave`: a voter asks to be replaced

    Fields fields() {
        return {{"Command", command},
                {"Seq", seq},
                {"MinIndex", min_index, Field::OmitIfEmpty},
                {"MaxWait", max_wait, Field::OmitIfEmpty},
                {"ForGood", for_good, Field::OmitIfEmpty}};
    }
};

// Command is always required. Seq is required in msgpack only.
Result<RequestHeader> decode_header(const Value& record, bool seq_required);
// A fast path for the header that nearly every client sends: Command and Seq, and nothing else.
// Returns nullopt for any other object, which may still be a valid header.
std::optional<RequestHeader> read_plain_header(BytesView object);

struct ResponseHeader {
    std::uint64_t seq = 0;
    Bytes error = {};
    Bytes code = {};        // see error_code_name()
    bool extended = false;  // after a handshake: the extended records were granted

    Fields fields() {
        return {{"Seq", seq},
                {"Error", error},
                {"Code", code, Field::OmitIfEmpty},
                {"Extended", extended, Field::OmitIfEmpty}};
    }
    // Returns the agent's error with its code, or nullopt on success.
    std::optional<Error> to_error() const;
};

// Returns the value of a reply's Code field, or an empty string if `code` is not sent to clients.
std::string_view error_code_name(ErrorCode code);

}  // namespace muster::api
