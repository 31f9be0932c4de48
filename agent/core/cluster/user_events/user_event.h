// Encodes an outgoing user event and enforces its size limits (docs/protocol/serf.md section 7.1).
// Receivers do not enforce the configured limit. Pure.
#pragma once

#include "agent/core/cluster/wire/query_messages.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::cluster {

// Returns the encoded message. Returns Serf's error text if the name plus payload, or the encoded
// message, is larger than `limit` or user_event_size_ceiling.
Result<Bytes> encode_user_event(const UserEvent& event, std::size_t limit);

}  // namespace muster::cluster
