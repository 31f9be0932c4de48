// A msgpack reader and writer for the old "raw" profile that gossip uses. The writer produces what
// go-msgpack writes, and the reader accepts everything that go-msgpack accepts
// (docs/protocol/memberlist.md section 2, docs/protocol/serf.md section 1).
//
// The reader is a pull parser. It builds no tree, throws no exceptions and allocates only for one
// unusual encoding (see Scratch). The RPC API uses the new profile and msgpack-c instead.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <list>
#include <string>

#include "swim/base/bytes.h"

namespace muster::swim {

// Storage for decoded values that cannot be views into the input, namely byte fields encoded as
// arrays of integers. memberlist accepts that encoding but never sends it. A list does not allocate
// while empty, and its elements never move.
using Scratch = std::list<Bytes>;

// The maximum number of arrays in one Scratch. A short array takes ten times its encoded size here.
inline constexpr std::size_t max_scratch = 65536;

// ---- Writing: each function appends the shortest form, as go-msgpack does ----

void write_map(std::size_t entries, Bytes& out);
void write_array(std::size_t elements, Bytes& out);
void write_string(BytesView value, Bytes& out);  // fixraw, raw16 or raw32; never str8 or bin
// Appends only the head of a string. The caller appends the `size` bytes.
void write_string_head(std::size_t size, Bytes& out);
void write_uint(std::uint64_t value, Bytes& out);
void write_bool(bool value, Bytes& out);
void write_double(double value, Bytes& out);
void write_nil(Bytes& out);

// ---- Reading ----

enum class MsgpackKind : std::uint8_t {
    Nil,
    False,
    True,
    Unsigned,
    Negative,
    Float32,
    Float64,
    String,
    Binary,
    Array,
    Map,
    Extension,
    Reserved,  // 0xC1, which is not valid msgpack
};

// The leading bytes of a value, which give its type and length.
struct MsgpackHead {
    MsgpackKind kind = MsgpackKind::Nil;
    bool one_byte = false;  // the lead byte itself holds `number` (fixint, fixraw, ...)
    std::size_t size = 0;   // size of the head in bytes; a scalar has no further bytes
    // Depending on `kind`: the integer in two's complement, the bits of the float, the number of
    // payload bytes that follow, or the number of array elements or map entries.
    std::uint64_t number = 0;
};

// Decodes the head at the front of `bytes`. Returns false if it is truncated.
bool read_head(BytesView bytes, MsgpackHead& head);
// These return the number of bytes, and the number of nested values, that follow a head.
std::size_t payload_size(const MsgpackHead& head);
std::uint64_t children(const MsgpackHead& head);

// Finds the end of one msgpack value in input that arrives incrementally. Each head is parsed once,
// except that an incomplete last item is parsed again on the next call. Memory use does not depend
// on the nesting depth.
class MsgpackScanner {
public:
    enum class Progress : std::uint8_t { More, Done, Bad, TooLong };

    // scan() returns TooLong as soon as a length or count implies more than `limit` bytes.
    explicit MsgpackScanner(std::uint64_t limit = std::numeric_limits<std::uint64_t>::max())
        : limit_(limit) {}

    // Resumes scanning. `bytes` starts at the value's first byte and must be at least as long as in
    // the previous call.
    Progress scan(BytesView bytes);
    // Returns the number of bytes scanned. After Done this is the size of the value. After Bad it
    // is the offset of the invalid byte.
    std::size_t position() const { return position_; }

private:
    std::uint64_t limit_;
    std::size_t position_ = 0;
    std::uint64_t pending_ = 1;  // values that must still be read to complete the outermost one
};

// Reads values in sequence. Each read_* method returns false if the next value is not of the
// requested type, and all later reads then fail too. Every method reads nil as zero, empty or
// false.
class MsgpackReader {
public:
    explicit MsgpackReader(BytesView bytes, Scratch& scratch) : bytes_(bytes), scratch_(&scratch) {}

    bool failed() const { return failed_; }
    // Returns true if the input ended in the middle of a value.
    bool truncated() const { return truncated_; }
    // Returns a human-readable description of what was expected and what was found.
    // REQUIRES: failed()
    std::string reason() const;
    std::size_t consumed() const { return position_; }

    // The head of an encoded struct: a map of fields, an array of fields in declaration order, or
    // nil (zero entries).
    struct Container {
        bool is_map = false;
        std::size_t entries = 0;
    };
    bool read_container(Container& container);
    bool read_map(std::size_t& entries);
    bool read_array(std::size_t& elements);
    bool read_string(BytesView& value);  // str or bin
    bool read_bytes(BytesView& value);   // also an array of integers, copied to the Scratch
    bool read_uint(std::uint64_t& value, std::uint64_t max);
    bool read_int(std::int64_t& value);  // any width and signedness that fits
    bool read_bool(bool& value);         // true, false, nil, fixint 0 and 1
    bool read_double(double& value);     // float32, float64, integers
    bool next_is_nil() const;
    // Skips one value of any type and depth, without recursing or allocating.
    bool skip();

private:
    using Kinds = unsigned;  // bit set of MsgpackKind
    bool peek(Kinds kinds, const char* expected, MsgpackHead& head);
    bool read_payload(const MsgpackHead& head, const char* expected, BytesView& value);
    bool fail(const char* expected);
    bool fail_truncated(const char* expected);

    BytesView bytes_;
    Scratch* scratch_;
    std::size_t position_ = 0;  // after a failure, the offset of the rejected value
    bool failed_ = false;
    bool truncated_ = false;
    const char* expected_ = "";
};

}  // namespace muster::swim
