// The messages of a remote call. Each is the payload of a user message on a gossip stream. Pure.
#pragma once

#include <optional>

#include "agent/features/remote/call.h"

namespace muster::remote {

inline constexpr char message_type = '\x53';

struct Request {
    BytesView to = {};
    BytesView from = {};
    std::uint64_t id = 0;      // the caller's random number for this call
    std::uint64_t ticket = 0;  // 0 asks for one
    BytesView body = {};
};

struct Response {
    enum class State : std::uint8_t { Ticket, Running, Done, Refused };

    std::uint64_t id = 0;
    State state = State::Refused;
    std::uint64_t ticket = 0;
    BytesView body = {};  // the result, or the reason for a refusal
};

Bytes encode(const Request& request);
Bytes encode(const Response& response);
// The results point into `payload`. Values that a later version has appended are ignored.
std::optional<Request> decode_request(BytesView payload);
std::optional<Response> decode_response(BytesView payload);

}  // namespace muster::remote
