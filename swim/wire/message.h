// memberlist's messages as structs. docs/protocol/memberlist.md section 3 is the specification.
//
// A decoded message holds views into its packet or into the decoder's scratch space, and is valid
// only as long as they are. Decoding checks only the type of each field. Addresses, names and `vsn`
// may have any length, so the code that uses a field must validate it.
#pragma once

#include <array>
#include <cstdint>
#include <variant>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"

namespace muster::swim {

enum class MessageType : std::uint8_t {
    Ping = 0,
    IndirectPing = 1,
    Ack = 2,
    Suspect = 3,
    Alive = 4,
    Dead = 5,
    PushPull = 6,  // streams only
    Compound = 7,  // wrapper
    User = 8,
    Compress = 9,  // wrapper
    Encrypt = 10,  // wrapper, streams only
    Nack = 11,
    Crc = 12,         // wrapper
    Error = 13,       // streams only
    Unsealed = 0x51,  // streams only; muster's own
    Label = 244,      // wrapper, outermost
};
const char* to_string(MessageType type);  // "ping", "indirect-ping", ...

// A member's six version bytes: the range of protocol versions that it understands and the one that
// it speaks (section 3.12). The delegate versions are Serf's.
struct Versions {
    std::uint8_t protocol_min = 0;
    std::uint8_t protocol_max = 0;
    std::uint8_t protocol_current = 0;
    std::uint8_t delegate_min = 0;
    std::uint8_t delegate_max = 0;
    std::uint8_t delegate_current = 0;

    // Ignores bytes after the sixth. Missing bytes are read as 0.
    static Versions from_bytes(BytesView vsn);
    std::array<char, 6> to_bytes() const;
    // NOLINTNEXTLINE(modernize-use-nullptr): false positive on the generated comparison with 0
    auto operator<=>(const Versions&) const = default;
};

// A peer supports a feature if its protocol_max is at least this version (section 3.12).
inline constexpr std::uint8_t version_with_stream_ping = 3;
inline constexpr std::uint8_t version_with_nack = 4;
inline constexpr std::uint8_t version_with_crc = 5;

// The sender of a ping, used as the reply address. Fields that the sender omitted are empty or 0.
struct Source {
    BytesView ip;
    std::uint16_t port = 0;
    BytesView node;
};

struct Ping {
    std::uint32_t sequence = 0;
    BytesView node;  // the intended recipient; empty matches any
    Source source;
    // muster's own keys, which are omitted if empty (docs/protocol/memberlist.md section 13).
    BytesView have = {};     // the IDs of recent broadcasts
    BytesView padding = {};  // only enlarges the packet; the decoder skips it
};

struct IndirectPing {
    std::uint32_t sequence = 0;  // the requester's sequence number
    BytesView target_ip;
    std::uint16_t target_port = 0;  // 0 means the receiver's own bind port
    BytesView node;
    bool nack = false;  // whether the requester wants a nack if the target does not respond
    Source source;
};

struct Ack {
    std::uint32_t sequence = 0;
    BytesView payload;
    BytesView have = {};  // as in Ping
};

struct Nack {
    std::uint32_t sequence = 0;
};

struct Suspect {
    std::uint32_t incarnation = 0;
    BytesView node;
    BytesView from;
};

struct Alive {
    std::uint32_t incarnation = 0;
    BytesView node;
    BytesView ip;
    std::uint16_t port = 0;  // 0 means the receiver's own bind port
    BytesView meta;
    BytesView vsn;
};

// Declares a member dead. If from == node, the member left gracefully.
struct Dead {
    std::uint32_t incarnation = 0;
    BytesView node;
    BytesView from;
};

// A payload that is opaque to this layer. It carries Serf's messages.
struct User {
    BytesView payload;
};

// The maximum sizes of a member's name and metadata, in bytes. Longer values are rejected.
// Otherwise a few hundred compressed bytes could expand to a megabyte that every member would have
// to gossip.
inline constexpr std::size_t max_name = 255;
inline constexpr std::size_t max_meta = 512;

// A message in a packet, after the wrappers have been removed.
using Message = std::variant<Ping, IndirectPing, Ack, Nack, Suspect, Alive, Dead, User>;

// A member's state. The numbers are the wire values.
enum class State : std::uint8_t { Alive = 0, Suspect = 1, Dead = 2, Left = 3 };

// One member's entry in a push/pull message, as received. `state` is not range-checked, and the
// caller must ignore entries whose state is outside 0..3.
struct NodeState {
    BytesView name;
    BytesView ip;
    std::uint16_t port = 0;
    BytesView meta;
    std::uint32_t incarnation = 0;
    std::int64_t state = 0;
    BytesView vsn;
};

// One side's full state in a push/pull (section 3.9).
struct PushPullMessage {
    bool join = false;
    std::vector<NodeState> nodes;
    BytesView user_state;
};

// The response to a stream request whose encryption or compression could not be undone (section
// 4.3).
struct RemoteError {
    BytesView text;
};

// A stream message that bypasses the encryption, for a peer that may lack the key. Anyone can send
// one, so the payload must authenticate itself.
struct Unsealed {
    BytesView payload;
};

// A request or response on a stream.
using StreamMessage = std::variant<Ping, Ack, PushPullMessage, User, RemoteError, Unsealed>;
MessageType type_of(const StreamMessage& message);

}  // namespace muster::swim
