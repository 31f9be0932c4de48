#include <bit>
#include <msgpack.hpp>

#include "agent/platform/format/encoder.h"
#include "swim/base/byte_order.h"

namespace muster::format {

namespace {

// The output stream that msgpack-c writes to.
struct Appender {
    std::string* out;
    // msgpack-c requires a non-const method.
    // NOLINTNEXTLINE(readability-make-member-function-const)
    void write(const char* bytes, std::size_t size) { out->append(bytes, size); }
};

template <class Pack>
void pack(std::string& out, Pack&& pack_value) {
    Appender appender{&out};
    msgpack::packer<Appender> packer(appender);
    pack_value(packer);
}

std::uint32_t size32(std::size_t size) {
    return static_cast<std::uint32_t>(size);
}

}  // namespace

void MsgpackEncoder::header(const ReplyHeader& header, bool /*body_follows*/) {
    begin_map(header.code.empty() ? 2 : 3);
    if (!header.code.empty())
        text_field("Code", header.code);
    text_field("Error", header.error);
    uint_field("Seq", header.seq);
}

void MsgpackEncoder::begin_map(std::size_t fields) {
    pack(*out_, [&](auto& packer) { packer.pack_map(size32(fields)); });
}

void MsgpackEncoder::begin_list(std::size_t elements) {
    pack(*out_, [&](auto& packer) { packer.pack_array(size32(elements)); });
}

void MsgpackEncoder::text(BytesView value) {
    pack(*out_, [&](auto& packer) {
        packer.pack_str(size32(value.size()));
        packer.pack_str_body(value.data(), size32(value.size()));
    });
}

void MsgpackEncoder::bytes(BytesView value) {
    pack(*out_, [&](auto& packer) {
        packer.pack_bin(size32(value.size()));
        packer.pack_bin_body(value.data(), size32(value.size()));
    });
}

void MsgpackEncoder::text_map(std::span<const TextPair> pairs) {
    begin_map(pairs.size());
    for (const auto& [name, value] : pairs) {
        text(name);
        text(value);
    }
}

void MsgpackEncoder::uint(std::uint64_t value) {
    pack(*out_, [&](auto& packer) { packer.pack_uint64(value); });
}

void MsgpackEncoder::integer(std::int64_t value) {
    pack(*out_, [&](auto& packer) { packer.pack_int64(value); });
}

void MsgpackEncoder::float64(double value) {
    // Encoded by hand. msgpack-c writes whole numbers as integers, which would change the type that
    // a client decodes.
    *out_ += '\xcb';
    append_big_endian(std::bit_cast<std::uint64_t>(value), 8, *out_);
}

void MsgpackEncoder::boolean(bool value) {
    pack(*out_, [&](auto& packer) { value ? packer.pack_true() : packer.pack_false(); });
}

void MsgpackEncoder::nil() {
    pack(*out_, [&](auto& packer) { packer.pack_nil(); });
}

}  // namespace muster::format
