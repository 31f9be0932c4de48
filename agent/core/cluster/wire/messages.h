// Encodes and decodes Serf's intents and push/pull state. Each message is a type byte followed by a
// msgpack record (docs/protocol/serf.md sections 1, 2 and 6).
//
// Encoding matches Serf byte for byte, and decoding is as lenient as Serf's. Decoded messages point
// into the input or the scratch space and must not outlive them. Only syntax is checked here.
// Cluster interprets the messages.
#pragma once

#include <cstdint>
#include <vector>

#include "agent/core/cluster/lamport.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"
#include "swim/wire/codec.h"
#include "swim/wire/msgpack.h"

namespace muster::cluster {

// The first byte of every Serf message (section 2).
enum class MessageType : std::uint8_t {
    Leave = 0,
    Join = 1,
    PushPull = 2,  // only as the user state of a push/pull
    UserEvent = 3,
    Query = 4,
    QueryResponse = 5,
    ConflictResponse = 6,  // only inside a query response
    KeyRequest = 7,        // only inside a query
    KeyResponse = 8,       // only inside a query response
    Relay = 9,
};

// A leave intent. With `prune`, receivers also erase `node`. Serf before 0.8.4 omits that field.
struct Leave {
    LamportTime ltime = 0;
    BytesView node;
    bool prune = false;
};

// A join intent. It announces a new run of `node` or refutes a leave intent.
struct Join {
    LamportTime ltime = 0;
    BytesView node;
};

// A member that the sender holds out, with the remaining hold time. This is a muster extension,
// which Serf ignores.
struct HeldTime {
    BytesView name;
    Duration remaining{};
};

// The state that agents exchange in a push/pull: clocks, status times and recent events.
struct PushPull {
    struct StatusTime {
        BytesView name;
        LamportTime ltime = 0;
    };
    struct Event {
        BytesView name;
        BytesView payload;
    };
    // A used slot of the sender's event buffer. It contains all events with one Lamport time.
    struct Slot {
        std::size_t position = 0;  // index in the buffer; ignored by the receiver
        LamportTime ltime = 0;
        std::vector<Event> events;
    };

    LamportTime ltime = 0;
    LamportTime event_ltime = 0;
    LamportTime query_ltime = 0;
    std::vector<StatusTime> status_ltimes;  // after decoding: sorted by name, no duplicates
    std::vector<BytesView> left_members;
    std::vector<HeldTime> held;  // omitted from the encoding if empty
    std::size_t slots = 0;       // size of the event buffer, including unused slots
    std::vector<Slot> events;    // the used slots, sorted by position
    BytesView sync_state = {};   // opaque here; omitted from the encoding if empty
};

// Returns the member's status time in `state`, or 0 if it is not listed.
// REQUIRES: state.status_ltimes is sorted by name, as it is after decoding.
LamportTime status_ltime(const PushPull& state, BytesView name);

// Decoding limits, so that a small message cannot cause a large allocation.
inline constexpr std::size_t max_status_times = 262144;
inline constexpr std::size_t max_event_slots = 65536;
inline constexpr std::size_t max_events = 65536;  // total over all slots
inline constexpr std::size_t max_held = 65536;    // also applied when encoding

// Each function appends one complete message, including the type byte.
void encode(const Leave& leave, Bytes& out);
void encode(const Join& join, Bytes& out);
void encode(const PushPull& state, Bytes& out);

// Each function decodes one complete message, starting at the type byte. Trailing bytes are
// ignored. Errors name the message, the field, and the expected and actual values.
Result<Leave> decode_leave(BytesView message);
Result<Join> decode_join(BytesView message);
Result<PushPull> decode_push_pull(BytesView message, swim::Scratch& scratch);

}  // namespace muster::cluster
