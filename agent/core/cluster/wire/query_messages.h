// Encodes and decodes user events, queries and query responses (docs/protocol/serf.md sections 2, 8
// and 9).
//
// Encoding matches Serf byte for byte, and decoding is as lenient as Serf's. Decoded messages point
// into the input or the scratch space and must not outlive them. Only syntax is checked here.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/tags/tags.h"
#include "agent/core/cluster/wire/messages.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"
#include "swim/wire/codec.h"
#include "swim/wire/message.h"

namespace muster::cluster {

// An optional payload. Nil and empty are encoded differently but have the same meaning.
using Payload = std::optional<BytesView>;

struct UserEvent {
    bool coalesce = false;  // receivers may coalesce this event
    LamportTime ltime = 0;
    BytesView name;
    Payload payload;
};

inline constexpr std::uint32_t query_wants_ack = 1;
inline constexpr std::uint32_t query_is_not_rebroadcast = 2;
// The remaining flags are muster's own, and Serf ignores them.
inline constexpr std::uint32_t query_wants_all_hooks = 32;
inline constexpr std::uint32_t query_wants_outcome = 64;
// The querier understands an outcome that reports a running hook.
inline constexpr std::uint32_t query_wants_progress = 128;

struct Query {
    BytesView ip;  // the querier's advertised address, 4 or 16 bytes
    std::uint16_t port = 0;
    std::vector<BytesView> filters;  // each is a kind byte and an object; nil if empty
    std::uint32_t flags = 0;
    std::uint32_t id = 0;
    LamportTime ltime = 0;
    BytesView name;
    Payload payload;
    std::uint8_t relay_factor = 0;
    BytesView source;  // the querier's name; empty from old Serf releases
    Duration timeout{};
};

inline constexpr std::uint32_t response_is_ack = 1;
// The payload is a QueryOutcome. Only a query with query_wants_outcome gets such a response.
inline constexpr std::uint32_t response_is_outcome = 64;

struct QueryResponse {
    std::uint32_t flags = 0;
    BytesView from;
    std::uint32_t id = 0;
    LamportTime ltime = 0;
    Payload payload;
};

// A request to forward `inner`, a complete message, to the given address.
struct Relay {
    BytesView ip;
    std::uint16_t port = 0;
    BytesView name;
    BytesView inner;
};

// The two kinds of query filter.
struct NodeFilter {
    std::vector<BytesView> names;
};
struct TagFilter {
    BytesView tag;
    BytesView expression;  // RE2 syntax, unanchored
};

inline constexpr std::size_t max_filters = 1024;
inline constexpr std::size_t max_filter_names = 65536;

// Each function appends one complete message, including the type byte.
void encode(const UserEvent& event, Bytes& out);
void encode(const Query& query, Bytes& out);
void encode(const QueryResponse& response, Bytes& out);
void encode(const Relay& relay, Bytes& out);
// Each function appends one filter, including the kind byte.
void encode(const NodeFilter& filter, Bytes& out);
void encode(const TagFilter& filter, Bytes& out);

Result<UserEvent> decode_user_event(BytesView message, swim::Scratch& scratch);
Result<Query> decode_query(BytesView message, swim::Scratch& scratch);
Result<QueryResponse> decode_query_response(BytesView message, swim::Scratch& scratch);
Result<Relay> decode_relay(BytesView message, swim::Scratch& scratch);

// A decoded filter. Both fields are nullopt if the filter is malformed or of an unknown kind.
struct Filter {
    std::optional<NodeFilter> node;
    std::optional<TagFilter> tag;
};
Filter decode_filter(BytesView filter);

}  // namespace muster::cluster
