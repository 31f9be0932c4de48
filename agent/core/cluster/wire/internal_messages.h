// Encodes and decodes the payloads of Serf's internal queries for name conflicts and key operations
// (docs/protocol/serf.md sections 2 and 9).
//
// Encoding matches Serf byte for byte, and decoding is as lenient as Serf's. Decoded views point
// into the payload and must not outlive it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/cluster/membership/status.h"
#include "agent/core/cluster/messaging.h"
#include "agent/core/cluster/tags/tags.h"
#include "agent/core/cluster/wire/messages.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/wire/message.h"

namespace muster::cluster {

inline constexpr BytesView conflict_query = "_serf_conflict";

// A member, as described in the response to `_serf_conflict`.
struct MemberRecord {
    BytesView ip;
    std::uint16_t port = 0;
    BytesView name;
    Status status = Status::None;
    Tags tags;
    swim::Versions versions;
};

// Each function appends a complete payload, including the type byte. A `record` of nullopt means
// that the member is unknown.
void encode_conflict_response(const std::optional<MemberRecord>& record, Bytes& out);
void encode_key_request(BytesView key, Bytes& out);
// If `list` is true, the response includes the keys. The first is the primary key.
void encode_key_response(const KeyResult& result, bool list, Bytes& out);

// Decodes only the record's address, port and status, because no other field is needed.
Result<std::optional<MemberRecord>> decode_conflict_response(BytesView payload);
// Returns the key. Skips the type byte without checking it, as Serf does. An empty payload is an
// error.
Result<BytesView> decode_key_request(BytesView payload);

struct KeyResponse {
    bool result = false;
    std::string message;
    std::vector<std::string> keys;
    std::string primary;  // empty from old Serf releases
};
inline constexpr std::size_t max_keys = 4096;  // per response
// Errors use Serf's wording.
Result<KeyResponse> decode_key_response(BytesView payload);

}  // namespace muster::cluster
