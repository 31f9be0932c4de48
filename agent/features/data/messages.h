// The request for sections of documents, and its response (docs/internals/data.md, "Wire format").
// Each is the payload of a user message on a gossip stream. Decoded views point into that payload.
#pragma once

#include <optional>
#include <vector>

#include "agent/features/data/tag.h"

namespace muster::data {

inline constexpr char message_type = '\x50';
inline constexpr std::size_t max_request_entries = 256;
// A response ends with the body that reaches this size.
inline constexpr std::size_t response_size_target = 256 * 1024;

struct Want {
    BytesView member;
    Hash hash = 0;

    bool operator==(const Want&) const = default;
};
using Request = std::vector<Want>;
// The bodies for the first entries of a request, in order. An empty one is unknown to the peer.
using Response = std::vector<BytesView>;

Bytes encode_request(const Request& request);
Bytes encode_response(const Response& response);
// These return nullopt if the payload is malformed, has no entries or exceeds a limit.
std::optional<Request> decode_request(BytesView payload);
std::optional<Response> decode_response(BytesView payload);

}  // namespace muster::data
