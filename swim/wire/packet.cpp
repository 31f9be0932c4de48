#include "swim/wire/packet.h"

#include <fmt/format.h>

#include <algorithm>
#include <list>
#include <utility>

#include "swim/base/assert.h"
#include "swim/base/byte_order.h"
#include "swim/base/lookup.h"
#include "swim/wire/codec.h"
#include "swim/wire/crc32.h"
#include "swim/wire/lzw.h"

namespace muster::swim {

namespace {

constexpr std::size_t crc_header_size = 5;

// The capacity that is kept for reuse between packets. Buffers that an unusually large packet grew
// beyond this are freed.
constexpr std::size_t max_retained_messages = 256;
constexpr std::size_t max_retained_plaintext = std::size_t{64} * 1024;

// LZW does not pay off below this size. The wrapper and the clear and end codes take 16 bytes, each
// new byte costs 9 bits, and a pair saves space only when it repeats. Pings and acks with a
// coordinate (150 bytes) are below the threshold and never shrink. Trying to compress them would
// dominate the cost of responding to a ping.
constexpr std::size_t min_compressible_size = 160;
constexpr std::size_t max_compress_header_size = 32;

// Replaces out[from, end) with its compressed form if that is strictly smaller.
void compress_tail(std::size_t from, Bytes& out) {
    const std::size_t plain_size = out.size() - from;
    if (plain_size < min_compressible_size)
        return;
    // Append the LZW data and its header after the plaintext, which avoids a second buffer.
    // Reserving first keeps the view of the plaintext valid.
    const std::size_t stream_at = out.size();
    out.reserve(stream_at + lzw_bound(plain_size) + max_compress_header_size);
    lzw_compress(BytesView(out).substr(from), out);
    const std::size_t header_at = out.size();
    const std::size_t stream_size = header_at - stream_at;
    encode_compress_header(stream_size, out);
    const std::size_t header_size = out.size() - header_at;
    if (header_size + stream_size >= plain_size) {
        out.resize(stream_at);
        return;
    }
    std::copy_n(out.data() + header_at, header_size, out.data() + from);
    std::copy_n(out.data() + stream_at, stream_size, out.data() + from + header_size);
    out.resize(from + header_size + stream_size);
}

}  // namespace

const char* to_string(RejectReason reason) {
    return enum_name(reason, {"empty", "unknown-type", "crc", "compression", "compound", "nesting",
                              "body", "label", "decrypt", "filter"});
}

struct PacketReader::Buffers {
    Scratch scratch;
    // One buffer per compression wrapper in the packet. Messages point into the buffers, so they
    // are kept in a list and never move. The first buffer is reused for the next packet.
    std::list<Bytes> plaintexts;
    std::size_t plaintexts_used = 0;
    std::size_t decompressed_left = 0;
    std::size_t parts_left = 0;

    void clear() {
        scratch.clear();
        plaintexts.resize(1);
        plaintexts.front().clear();
        if (plaintexts.front().capacity() > max_retained_plaintext)
            plaintexts.front().shrink_to_fit();
        plaintexts_used = 0;
        decompressed_left = max_packet_decompressed;
        parts_left = max_packet_parts;
    }

    Bytes& next_plaintext() {
        return plaintexts_used++ == 0 ? plaintexts.front() : plaintexts.emplace_back();
    }
};

PacketReader::PacketReader() : buffers_(std::make_unique<Buffers>()) {}
PacketReader::~PacketReader() = default;

void PacketReader::decode(BytesView packet) {
    messages_.clear();
    if (messages_.capacity() > max_retained_messages)
        messages_.shrink_to_fit();
    errors_.clear();
    buffers_->clear();

    // A CRC wrapper is valid only in the outermost position (docs/protocol/memberlist.md section
    // 1.3). Anywhere deeper, type 12 is an unknown type.
    if (packet.size() >= crc_header_size &&
        octet(packet[0]) == static_cast<std::uint8_t>(MessageType::Crc)) {
        const auto expected_crc = read_big_endian<std::uint32_t>(packet.substr(1, 4));
        packet.remove_prefix(crc_header_size);
        if (crc32(packet) != expected_crc) {
            add_error(RejectReason::Crc, "crc: the checksum does not match the " +
                                             std::to_string(packet.size()) + " bytes after it");
            return;
        }
    }
    dispatch(packet, 0);
}

void PacketReader::dispatch(BytesView message, std::size_t depth) {
    if (buffers_->parts_left == 0)
        return;
    if (--buffers_->parts_left == 0) {
        add_error(RejectReason::Nesting, "packet: expected at most " +
                                             std::to_string(max_packet_parts) +
                                             " messages and wrappers, found more");
        return;
    }
    if (message.empty()) {
        add_error(RejectReason::Empty, "expected a message, found no bytes");
        return;
    }
    switch (static_cast<MessageType>(octet(message[0]))) {
        case MessageType::Compound:
            decode_compound(message.substr(1), depth + 1);
            return;
        case MessageType::Compress:
            decode_compressed(message.substr(1), depth + 1);
            return;
        case MessageType::Ping:
        case MessageType::IndirectPing:
        case MessageType::Ack:
        case MessageType::Suspect:
        case MessageType::Alive:
        case MessageType::Dead:
        case MessageType::User:
        case MessageType::Nack:
            break;
        default:
            add_error(RejectReason::UnknownType, "expected the type of a packet message, found " +
                                                     std::to_string(octet(message[0])));
            return;
    }
    auto decoded = decode_message(message, buffers_->scratch);
    if (decoded) {
        counts_.record(message);
        messages_.push_back(*std::move(decoded));
    } else {
        add_error(RejectReason::Body, decoded.error().text);
    }
}

void PacketReader::decode_compound(BytesView body, std::size_t depth) {
    if (depth > max_nesting) {
        add_error(RejectReason::Nesting, "compound: expected at most " +
                                             std::to_string(max_nesting) +
                                             " wrappers around a message");
        return;
    }
    if (body.empty() || body.size() - 1 < 2 * std::size_t{octet(body[0])}) {
        add_error(RejectReason::Compound, "compound: the count or the lengths are truncated");
        return;
    }
    const std::size_t count = octet(body[0]);
    BytesView sizes = body.substr(1, 2 * count);
    BytesView parts = body.substr(1 + 2 * count);
    for (std::size_t i = 0; i < count; ++i) {
        const std::size_t size = read_big_endian(sizes.substr(2 * i, 2));
        if (size > parts.size()) {
            add_error(RejectReason::Compound,
                      fmt::format("compound: {} of {} parts are truncated", count - i, count));
            return;
        }
        dispatch(parts.substr(0, size), depth);
        parts.remove_prefix(size);
    }
}

void PacketReader::decode_compressed(BytesView body, std::size_t depth) {
    if (depth > max_nesting) {
        add_error(RejectReason::Nesting, "compress: expected at most " +
                                             std::to_string(max_nesting) +
                                             " wrappers around a message");
        return;
    }
    MsgpackReader in(body, buffers_->scratch);
    const auto compressed = read_body<CompressBody>(in);
    if (!compressed) {
        add_error(RejectReason::Body, compressed.error().text);
        return;
    }
    if (compressed->algorithm != lzw_algorithm) {
        add_error(RejectReason::Compression,
                  "compress Algo: expected 0, found " + std::to_string(compressed->algorithm));
        return;
    }
    Bytes& plaintext = buffers_->next_plaintext();
    const auto size = lzw_decompress(compressed->buffer, buffers_->decompressed_left, plaintext);
    // A failed decompression uses up the remaining budget, because it may have done that much work.
    // Only an attacker would send further compressed parts in the same packet.
    buffers_->decompressed_left -= size ? *size : buffers_->decompressed_left;
    if (!size) {
        add_error(RejectReason::Compression, "compress Buf: " + size.error().text);
        return;
    }
    dispatch(plaintext, depth);
}

void PacketReader::add_error(RejectReason reason, std::string detail) {
    errors_.push_back({reason, std::move(detail)});
}

void frame_packet(std::span<const BytesView> parts, Framing framing, Bytes& out) {
    MUSTER_ASSERT(!parts.empty() && parts.size() <= max_compound_parts);
    const std::size_t start = out.size();
    if (framing.crc) {
        out.push_back(static_cast<char>(MessageType::Crc));
        out.append(crc_header_size - 1, '\0');
    }
    const std::size_t content = out.size();
    if (parts.size() > 1) {
        out.push_back(static_cast<char>(MessageType::Compound));
        out.push_back(static_cast<char>(parts.size()));
        std::size_t at = out.size();
        out.resize(at + 2 * parts.size());
        for (const BytesView part : parts) {
            MUSTER_ASSERT(part.size() <= 0xFFFF);
            store_big_endian(part.size(), 2, out.data() + at);
            at += 2;
        }
    }
    for (const BytesView part : parts) {
        MUSTER_ASSERT(!part.empty());
        out.append(part);
    }
    if (framing.compress)
        compress_tail(content, out);
    if (framing.crc)
        store_big_endian(crc32(BytesView(out).substr(content)), 4, out.data() + start + 1);
}

}  // namespace muster::swim
