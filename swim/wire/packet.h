// Adds and removes the wrappers around the messages in a datagram (docs/protocol/memberlist.md
// sections 1.2 to 1.6):
//
//     label( encrypt( crc( compress( compound( messages )))))
//
// swim/wire/seal.h handles the label and encryption, and this file handles the layers inside them.
// PacketReader decodes a whole packet before any message is applied. It returns the valid parts as
// messages and the invalid parts as errors. No error is fatal.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/wire/message.h"
#include "swim/wire/message_counts.h"

namespace muster::swim {

// Why a packet or stream, or a part of one, was rejected. Rejections are counted by reason.
enum class RejectReason : std::uint8_t {
    Empty,        // no bytes where a message was expected
    UnknownType,  // a type that is unknown or not allowed in this position
    Crc,          // checksum mismatch
    Compression,  // malformed LZW, unknown algorithm, or output over the limit
    Compound,     // truncated compound message
    Nesting,      // max_nesting or max_packet_parts exceeded
    Body,         // malformed message body
    Label,        // missing, unexpected or different label (see seal.h)
    Decrypt,      // no key matches, or plaintext where encryption is required (see seal.h)
    Filter,       // a query whose filters could not be evaluated
};
inline constexpr std::size_t reject_reason_count = 10;
// Returns the name that `muster info` shows: "crc", "compression", ...
const char* to_string(RejectReason reason);

struct PacketError {
    RejectReason reason;
    std::string detail;  // the field, what was expected and what was found
};

inline constexpr std::size_t max_nesting = 4;  // compress and compound wrappers around a message
inline constexpr std::size_t max_decompressed = 40 * 1024 * 1024;  // per stream (section 4.3)
// muster's own limit on the total decompressed size of a packet. memberlist allows 40 MiB here too,
// but decompressing that much would delay probes. Serf's packets hold a few KiB.
inline constexpr std::size_t max_packet_decompressed = 1024 * 1024;
// muster's own limit on the messages and wrappers in one packet.
inline constexpr std::size_t max_packet_parts = 1024;
inline constexpr std::size_t max_compound_parts = 127;  // memberlist 0.2.2's limit (section 1.2)
inline constexpr std::size_t compound_header_size = 2;
inline constexpr std::size_t compound_part_overhead = 2;

class PacketReader {
public:
    PacketReader();
    ~PacketReader();

    // Removes the CRC, compression and compound wrappers and decodes every message in `packet`. The
    // label and encryption must already have been removed. messages() and errors() stay valid until
    // the next call, provided that `packet` does. In the steady state, valid uncompressed packets
    // cause no allocation.
    void decode(BytesView packet);

    std::span<const Message> messages() const { return messages_; }
    std::span<const PacketError> errors() const { return errors_; }
    // Returns the totals over all packets decoded so far.
    const MessageCounts& counts() const { return counts_; }

private:
    void dispatch(BytesView message, std::size_t depth);
    void decode_compound(BytesView body, std::size_t depth);
    void decode_compressed(BytesView body, std::size_t depth);
    void add_error(RejectReason reason, std::string detail);

    std::vector<Message> messages_;
    std::vector<PacketError> errors_;
    MessageCounts counts_;
    struct Buffers;  // decompression buffers and decoder scratch space
    std::unique_ptr<Buffers> buffers_;
};

struct Framing {
    bool compress = false;  // compress if the result is strictly smaller
    bool crc = false;       // the recipient supports version_with_crc
};

// Appends one packet that contains `parts`, each a complete encoded message.
// REQUIRES: 1 <= parts.size() <= max_compound_parts, and each part has 1 to 65535 bytes.
void frame_packet(std::span<const BytesView> parts, Framing framing, Bytes& out);

}  // namespace muster::swim
