// Helpers shared by the codecs of Serf's messages and query payloads. They read a msgpack record
// leniently and produce errors that name the message and the field (docs/protocol/serf.md section
// 1.3).
#pragma once

#include <cstdint>
#include <limits>
#include <string>

#include "swim/base/bytes.h"
#include "swim/base/result.h"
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

inline constexpr std::uint64_t any_u64 = std::numeric_limits<std::uint64_t>::max();

// The first error found while decoding a message.
struct RecordError {
    BytesView field;
    std::string reason;  // if empty, MsgpackReader::reason() applies
};

// Reads a map as a record. `read_field(key)` must read or skip the value of each key. Field names
// are matched exactly, and the last duplicate wins. A nil is read as an empty record.
template <class ReadField>
bool read_record(swim::MsgpackReader& reader, ReadField read_field) {
    std::size_t fields = 0;
    if (!reader.read_map(fields))
        return false;
    for (std::size_t i = 0; i < fields; ++i) {
        BytesView key;
        if (!reader.read_string(key) || !read_field(key))
            return false;
    }
    return true;
}

// Returns `read`. If it is false and no field is recorded yet, records `field` in `error`.
bool in_field(RecordError& error, const char* field, bool read);
// Returns true if `count` is at most `limit`. Otherwise records the violation in `error`.
bool within(RecordError& error, const char* field, std::size_t count, std::size_t limit);

Error message_error(const char* message, const RecordError& error,
                    const swim::MsgpackReader& reader);
bool has_type(BytesView message, MessageType type);
Error type_error(const char* message, BytesView bytes);

void write_type(MessageType type, Bytes& out);
void write_field(BytesView key, std::uint64_t value, Bytes& out);
void write_text_field(BytesView key, BytesView value, Bytes& out);

}  // namespace muster::cluster
