#include "swim/wire/lzw.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <limits>
#include <string>

#include "swim/base/assert.h"

namespace muster::swim {

namespace {

constexpr unsigned clear_code = 256;
constexpr unsigned end_code = 257;
constexpr unsigned max_width = 12;
constexpr unsigned table_size = 1U << max_width;
constexpr unsigned first_code = end_code + 1;
// Go clears the table one entry before it is full.
constexpr std::size_t max_codes = table_size - first_code;

// Returns the width of the next code, given the number of codes written since the last clear.
unsigned width_after(std::size_t codes) {
    return static_cast<unsigned>(std::bit_width(end_code + codes));
}

// Writes codes, least significant bit first. May overwrite up to `slack` bytes past the last code.
class BitWriter {
public:
    static constexpr std::size_t slack = 4;

    explicit BitWriter(char* first) : at_(first) {}

    void put(std::uint32_t code, unsigned width) {
        bits_ |= code << count_;
        count_ += width;
#pragma GCC unroll 4
        for (unsigned i = 0; i < slack; ++i)
            at_[i] = static_cast<char>(bits_ >> 8 * i);
        at_ += count_ / 8;
        bits_ >>= count_ / 8 * 8;
        count_ %= 8;
    }

    const char* end() const { return at_ + (count_ > 0 ? 1 : 0); }

private:
    char* at_;  // the partially filled byte
    std::uint32_t bits_ = 0;
    unsigned count_ = 0;
};

// The codes between two clears of the table. The table lives on the stack, and only as much of it
// is initialized as the input can fill. For a gossip packet this is cheaper than keeping a table
// between packets.
class Codes {
public:
    // Consumes bytes from the front of `plain` until it is empty or max_codes codes exist.
    // REQUIRES: !plain.empty()
    explicit Codes(BytesView& plain);

    std::size_t size() const { return size_; }
    std::uint32_t operator[](std::size_t i) const { return pairs_[first_code + i] >> 8U; }

private:
    // Maps a code to its pair, prefix << 8 | next byte. Every emitted code is the prefix of one new
    // entry, so the prefixes also form the output sequence.
    std::array<std::uint32_t, table_size> pairs_;
    std::array<std::uint16_t, 4 * table_size> slots_;  // hash table from pair to code; 0 is free
    std::size_t size_ = 0;
};

// Whether a pair is new is unpredictable, so the loop does not branch on it. Each code is the
// prefix of the next pair, so that dependency chain is kept to a load, a max and an xor.
Codes::Codes(BytesView& plain) {
    const std::size_t mask =
        std::min(slots_.size(), std::bit_ceil(first_code + 4 * plain.size())) - 1;
    std::fill_n(slots_.begin(), mask + 1, 0);
    pairs_[0] = 0;
    std::size_t defined = first_code;  // the code that the next new pair gets
    std::size_t prefix = octet(plain.front());
    const auto* byte = plain.begin() + 1;
    for (; byte != plain.end() && defined < table_size; ++byte) {
        const std::size_t next = octet(*byte);
        const std::size_t pair = prefix << 8U | next;
        std::size_t at = prefix ^ (next * 0x9E3779B1U >> 16U & mask);
        std::size_t code = slots_[at];
        while ((pairs_[code] ^ pair) * code != 0) {  // the slot holds a different pair
            at = (at + 1) & mask;
            code = slots_[at];
        }
        // A comparison with 0 would be compiled to a branch.
        const std::size_t new_mask = (code - 1) >> max_width;  // all ones if new, otherwise 0
        pairs_[defined] = static_cast<std::uint32_t>(pair);
        slots_[at] = static_cast<std::uint16_t>(code | (defined & new_mask));
        defined += new_mask & 1U;
        prefix = std::max(code, next);  // any code is greater than any byte
    }
    if (defined < table_size)
        pairs_[defined++] = static_cast<std::uint32_t>(prefix << 8U);
    else
        --byte;  // this byte completed the last pair and also starts the next table
    size_ = defined - first_code;
    plain = {byte, plain.end()};
}

}  // namespace

void lzw_compress(BytesView plain, Bytes& out) {
    const std::size_t before = out.size();
    out.resize(before + lzw_bound(plain.size()));
    BitWriter bits(out.data() + before);
    bits.put(clear_code, width_after(0));
    std::size_t written = 0;  // codes since the last clear
    while (!plain.empty()) {
        const Codes codes(plain);
        for (written = 0; written < codes.size(); ++written)
            bits.put(codes[written], width_after(written));
        if (written == max_codes) {
            bits.put(clear_code, max_width);
            written = 0;
        }
    }
    bits.put(end_code, width_after(written));
    out.resize(static_cast<std::size_t>(bits.end() - out.data()));
}

namespace {

// Returns at least 17 bits starting at bit offset `at`. Bits past the end of the input are zero.
// REQUIRES: at / 8 < bytes.size()
std::uint32_t bits_at(BytesView bytes, std::size_t at) {
    std::array<unsigned char, 4> word{};
    const char* const first = bytes.data() + at / 8;
    if (const std::size_t remaining = bytes.size() - at / 8; remaining >= word.size())
        std::memcpy(word.data(), first, word.size());
    else
        std::memcpy(word.data(), first, remaining);
    using Word = std::uint32_t;
    return (word[0] | Word{word[1]} << 8U | Word{word[2]} << 16U | Word{word[3]} << 24U) >> at % 8;
}

// A range of the output decoded so far. A table entry is always the previous code's string plus the
// byte that followed it. That string is already in the output, so the entry stores only its
// location.
struct OutputRange {
    std::uint32_t offset;
    std::uint32_t size;
};

// Short strings are copied in one chunk of this many bytes. Later codes overwrite the excess.
constexpr std::size_t copy_chunk_size = 16;

// Appends the decompressed data to `out`.
//
// Whether a code is a literal and whether it starts on a byte boundary are both unpredictable. The
// loop branches on neither, because half of those branches would be mispredicted.
Result<void> decode(BytesView compressed, std::size_t limit, Bytes& out) {
    std::array<OutputRange, table_size> table;  // entries [258, next) are defined
    std::fill_n(table.begin(), clear_code, OutputRange{0, 1});
    const std::size_t base = out.size();
    std::size_t capacity = std::min(limit, 3 * compressed.size());
    out.resize(base + capacity + copy_chunk_size);
    char* plain = out.data() + base;
    std::size_t size = 0;      // bytes decoded so far
    unsigned next = end_code;  // the entry that the current code defines
    OutputRange last{};        // the previous code's string
    for (std::size_t at = 0;;) {
        const unsigned width = std::min(static_cast<unsigned>(std::bit_width(next)), max_width);
        if (at + width > 8 * compressed.size())
            return Error{"LZW: the stream ends without its end code"};
        const std::uint32_t code = bits_at(compressed, at) & ((1U << width) - 1);
        at += width;
        if (code == end_code) {
            out.resize(base + size);
            return {};
        }
        if (code == clear_code) {
            next = end_code;
            continue;
        }
        if (code > next)
            return Error{fmt::format("LZW: code {} exceeds the highest valid code {}", code, next)};
        // An encoder may continue with a full table instead of clearing it. No entries are added
        // then.
        if (next < table_size)
            table[next++] = {last.offset, last.size + 1};
        const OutputRange source = table[code];
        if (capacity - size < source.size) {
            if (limit - size < source.size)
                return Error{"LZW: the plaintext exceeds " + std::to_string(limit) + " bytes"};
            capacity = std::min(limit, 2 * (size + source.size));
            out.resize(base + capacity + copy_chunk_size);
            plain = out.data() + base;
        }
        char* const end = plain + size;
        const char* const from = plain + source.offset;
        const std::uint32_t is_literal = 0U - static_cast<std::uint32_t>(code < clear_code);
        const std::uint32_t first = (code & is_literal) | (octet(*from) & ~is_literal);
        if (source.size > copy_chunk_size || code + 1 == next) {
            // A code may refer to the entry that it defines. Its last byte is then the first byte
            // copied here.
            std::memcpy(end, from, source.size - 1);
            end[source.size - 1] = from[source.size - 1];
        } else {
            std::memmove(end, from, copy_chunk_size);
        }
        *end = static_cast<char>(first);
        last = {static_cast<std::uint32_t>(size), source.size};
        size += source.size;
    }
}

}  // namespace

Result<std::size_t> lzw_decompress(BytesView compressed, std::size_t limit, Bytes& out) {
    MUSTER_ASSERT(limit <= std::numeric_limits<std::uint32_t>::max());
    const std::size_t before = out.size();
    if (auto result = decode(compressed, limit, out); !result) {
        out.resize(before);
        return result.error();
    }
    return out.size() - before;
}

}  // namespace muster::swim
