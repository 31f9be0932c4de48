#include "swim/wire/lzw.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <limits>
#include <string>
#include <utility>

#include "swim/assert.h"

namespace muster::swim {

namespace {

constexpr unsigned clear_code = 256;
constexpr unsigned end_code = 257;
constexpr unsigned first_width = 9;
constexpr unsigned last_width = 12;
constexpr unsigned table_end = 1U << last_width;

// Appends codes to a string, in room that is made at once and given back at the end.
class BitWriter {
public:
    BitWriter(Bytes& out, std::size_t room) : out_(out), size_(out.size()) {
        out_.resize(size_ + room);
    }

    void put(unsigned code, unsigned width) {
        bits_ |= std::uint64_t{code} << count_;
        count_ += width;
        if (count_ >= 32) {
            char* const at = &out_[size_ + 3] - 3;
            for (unsigned i = 0; i < 4; ++i) {
                at[i] = static_cast<char>(bits_ >> 8 * i);
            }
            size_ += 4;
            bits_ >>= 32U;
            count_ -= 32;
        }
    }

    void flush() {
        for (; count_ > 0; count_ -= std::min(count_, 8U), bits_ >>= 8U) {
            out_[size_++] = static_cast<char>(bits_);
        }
        out_.resize(size_);
    }

private:
    Bytes& out_;
    std::size_t size_;  // of it, so far
    std::uint64_t bits_ = 0;
    unsigned count_ = 0;
};

// Which code stands for (prefix code, next byte). On the stack, of which only as much is touched as
// the input can fill: for a gossip packet clearing it costs less than keeping a table between
// packets would.
class PairTable {
public:
    // Every byte of input adds one pair at most, and never more than the codes there are.
    explicit PairTable(std::size_t input_size)
        : mask_(std::bit_ceil(2 * std::clamp<std::size_t>(input_size, 16, table_end)) - 1) {
        clear();
    }

    void clear() { std::fill_n(slots_.begin(), mask_ + 1, 0U); }

    // The pair's code; 0 if it has none, and then add() gives it one.
    unsigned find(unsigned prefix, std::uint8_t next) {
        const std::uint32_t pair = prefix << 8U | next;
        // Each code is the next one's prefix, so the way from one to the other is kept short: the
        // product does not wait for it. Pairs with the same byte never share a slot in a full
        // table.
        const std::uint32_t spread = next * 0x9E3779B1U >> 16U;
        for (at_ = (prefix ^ spread) & mask_; slots_[at_] != 0; at_ = (at_ + 1) & mask_) {
            if (slots_[at_] >> last_width == pair) {
                return slots_[at_] & (table_end - 1);
            }
        }
        missing_ = pair;
        return 0;
    }

    // REQUIRES: the last find() answered 0
    void add(unsigned code) { slots_[at_] = missing_ << last_width | code; }

private:
    std::array<std::uint32_t, 2 * table_end> slots_;  // pair << 12 | code; 0: free
    std::size_t mask_;
    std::size_t at_ = 0;
    std::uint32_t missing_ = 0;
};

}  // namespace

void lzw_compress(BytesView plain, Bytes& out) {
    BitWriter bits(out, lzw_bound(plain.size()));
    unsigned width = first_width;
    unsigned last_code = end_code;
    bits.put(clear_code, width);
    if (!plain.empty()) {
        PairTable table(plain.size());
        // Writes a code and counts the one that it defines. False: that one was the last (Go clears
        // one code before the table is full), so everything starts anew.
        const auto emit = [&](unsigned code) {
            bits.put(code, width);
            ++last_code;
            if (last_code == 1U << width) {
                ++width;
            }
            if (last_code < table_end - 1) {
                return true;
            }
            bits.put(clear_code, width);
            width = first_width;
            last_code = end_code;
            table.clear();
            return false;
        };
        unsigned prefix = octet(plain[0]);
        for (const char c : plain.substr(1)) {
            const std::uint8_t next = octet(c);
            if (const unsigned code = table.find(prefix, next); code != 0) {
                prefix = code;
                continue;
            }
            if (emit(prefix)) {
                table.add(last_code);
            }
            prefix = next;
        }
        emit(prefix);
    }
    bits.put(end_code, width);
    bits.flush();
}

namespace {

// The bits from bit `at` on, 17 at least; zeros beyond the end. REQUIRES: at / 8 < bytes.size()
std::uint32_t bits_at(BytesView bytes, std::size_t at) {
    std::array<unsigned char, 4> word{};
    const char* const first = bytes.data() + at / 8;
    if (const std::size_t left = bytes.size() - at / 8; left >= word.size()) {
        std::memcpy(word.data(), first, word.size());
    } else {
        std::memcpy(word.data(), first, left);
    }
    using Word = std::uint32_t;
    return (word[0] | Word{word[1]} << 8U | Word{word[2]} << 16U | Word{word[3]} << 24U) >> at % 8;
}

// A stretch of the plaintext so far. A code's string is always the string of the code before it and
// the byte that came next, so it stands in the plaintext already: an entry need only say where.
struct Stretch {
    std::uint32_t offset;
    std::uint32_t size;
};

constexpr std::size_t at_once = 16;  // bytes are copied, of which the next code overwrites the rest

// Appends to `out`. Answers what is wrong with the stream; empty if it was good.
//
// Whether a code is a literal, and whether its bits begin a byte, is as good as chance: so neither
// is a branch, which would be mispredicted for every other code.
std::string decode(BytesView compressed, std::size_t limit, Bytes& out) {
    std::array<Stretch, table_end> table;  // of which [258, next) is defined
    std::fill_n(table.begin(), clear_code, Stretch{0, 1});
    const std::size_t base = out.size();
    std::size_t room = std::min(limit, 3 * compressed.size());
    out.resize(base + room + at_once);
    char* plain = out.data() + base;
    std::size_t size = 0;      // of the plaintext
    unsigned next = end_code;  // the code that the one in hand defines
    Stretch last{};            // what the code before stood for
    for (std::size_t at = 0;;) {
        const unsigned width = std::min(static_cast<unsigned>(std::bit_width(next)), last_width);
        if (at + width > 8 * compressed.size()) {
            return "LZW: the stream ends without its end code";
        }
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
        if (code > next) {
            return "LZW: code " + std::to_string(code) + " stands where " + std::to_string(next) +
                   " is the highest";
        }
        // When it is full the encoder is free not to clear, and then nothing more is defined.
        if (next < table_end) {
            table[next++] = {last.offset, last.size + 1};
        }
        const Stretch source = table[code];
        if (room - size < source.size) {
            if (limit - size < source.size) {
                return "LZW: the plaintext exceeds " + std::to_string(limit) + " bytes";
            }
            room = std::min(limit, 2 * (size + source.size));
            out.resize(base + room + at_once);
            plain = out.data() + base;
        }
        char* const end = plain + size;
        const char* const from = plain + source.offset;
        const std::uint32_t is_literal = 0U - static_cast<std::uint32_t>(code < clear_code);
        const std::uint32_t first = (code & is_literal) | (octet(*from) & ~is_literal);
        if (source.size > at_once || code + 1 == next) {
            // A code may define itself: then its last byte is the first that is copied here.
            std::memcpy(end, from, source.size - 1);
            end[source.size - 1] = from[source.size - 1];
        } else {
            std::memmove(end, from, at_once);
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
    std::string trouble = decode(compressed, limit, out);
    if (!trouble.empty()) {
        out.resize(before);
        return Error{std::move(trouble)};
    }
    return out.size() - before;
}

}  // namespace muster::swim
