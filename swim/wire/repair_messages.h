// The messages with which muster agents repair missed gossip (docs/protocol/memberlist.md
// section 13). Each is the payload of a user message:
//
//     Want   4E 01 01, the length of the requester's name, the name, IDs
//     Give   4E 01 02, IDs
//
// An ID is four big-endian bytes. A list of IDs has no separators.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "swim/base/bytes.h"

namespace muster::swim {

// Identifies a broadcast by its content.
using MessageId = std::uint32_t;
using MessageIds = std::vector<MessageId>;
inline constexpr std::size_t message_id_size = 4;
// The most IDs in an offer, a Want or a Give.
inline constexpr std::size_t max_message_ids = 64;

// Returns the ID of a complete message, including its type byte.
MessageId message_id(BytesView message);
void append_id(MessageId id, Bytes& out);
// Replaces `ids` with the IDs in `list`. Ignores an incomplete ID and any beyond the limit.
void read_ids(BytesView list, MessageIds& ids);

// Requests the broadcasts with these IDs.
struct Want {
    BytesView from;
    BytesView ids;
};
// Settles these IDs. Their messages follow in the same packet, unless they have been superseded.
struct Give {
    BytesView ids;
};
using RepairMessage = std::variant<Want, Give>;

// Each overload appends a complete user message. REQUIRES: want.from.size() <= max_name
void encode(const Want& want, Bytes& out);
void encode(const Give& give, Bytes& out);

// Returns true if the payload of a user message has the type of a repair message.
bool is_repair_message(BytesView payload);
// Returns nullopt if the payload is malformed, or has an unknown version or kind.
std::optional<RepairMessage> decode_repair_message(BytesView payload);

}  // namespace muster::swim
