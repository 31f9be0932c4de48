// Encodes and decodes memberlist's messages, each a type byte followed by a msgpack body
// (docs/protocol/memberlist.md sections 2 and 3). The encoder produces the same bytes as
// memberlist: sorted keys, shortest forms and the old "raw" string family. The decoder is as
// lenient as memberlist's.
#pragma once

#include <cstddef>
#include <cstdint>

#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/wire/message.h"
#include "swim/wire/msgpack.h"

namespace muster::swim {

// Each overload appends one complete message, including its type byte.
void encode(const Ping& ping, Bytes& out);
void encode(const IndirectPing& ping, Bytes& out);
void encode(const Ack& ack, Bytes& out);  // an empty payload is written as nil
void encode(const Nack& nack, Bytes& out);
void encode(const Suspect& suspect, Bytes& out);
void encode(const Alive& alive, Bytes& out);  // empty meta is written as nil
void encode(const Dead& dead, Bytes& out);
void encode(const User& user, Bytes& out);
void encode(const RemoteError& error, Bytes& out);

// Appends the type byte and header of a push/pull message. The caller then appends the node states
// and the user state.
void encode_push_pull_header(bool join, std::size_t nodes, std::size_t user_state_size, Bytes& out);
void encode(const NodeState& node, Bytes& out);  // REQUIRES: node.state >= 0
// Appends a user message in its stream form: a header followed by the payload.
void encode_stream_user(BytesView payload, Bytes& out);

// Appends the start of a compression wrapper: the type byte, the Algo field and the head of the Buf
// field. The `lzw_size` bytes of LZW data must follow it.
void encode_compress_header(std::size_t lzw_size, Bytes& out);

// Decodes one message that starts with its type byte and is not a wrapper. Trailing bytes are
// ignored. An error names the message, the field, what was expected and what was found.
Result<Message> decode_message(BytesView bytes, Scratch& scratch);

// Bodies that occur only in wrappers and streams. Their numbers are unvalidated, so the caller must
// check them against its limits.
struct CompressBody {
    std::uint8_t algorithm = 0;
    BytesView buffer;
};
struct PushPullHeader {
    bool join = false;
    std::int64_t nodes = 0;
    std::int64_t user_state_size = 0;
};
struct StreamUserHeader {
    std::int64_t size = 0;
};

inline constexpr std::uint8_t lzw_algorithm = 0;  // the only algorithm defined (section 6.1)

// Reads one body (a map, an array or nil, without a type byte) and advances `in` past it. T is
// NodeState, RemoteError, one of the three structs above, or any alternative of Message except
// User. Errors have the same form as in decode_message().
template <class T>
Result<T> read_body(MsgpackReader& in);

}  // namespace muster::swim
