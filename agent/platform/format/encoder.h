// Encoder is a streaming interface for writing API replies. The code for a reply is written once
// and produces any of three encodings: Serf's exact msgpack records, msgpack with muster's extra
// fields, and JSON lines.
//
// An Encoder appends to a string that the caller owns, and validates nothing. The caller must write
// a record's fields in bytewise key order, and exactly as many as it declared (docs/protocol/rpc.md
// section 2.1).
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"

namespace muster::format {

enum class Encoding : std::uint8_t {
    Serf,      // msgpack, with records exactly as Serf's clients expect them
    Extended,  // msgpack with muster's extra fields, if requested in the handshake
    Json,      // one object per line, with muster's extra fields
};
inline constexpr std::size_t encoding_count = 3;

// The header that precedes every reply and every stream record.
struct ReplyHeader {
    std::uint64_t seq = 0;
    std::string_view error = {};  // empty on success
    std::string_view code = {};   // identifies the error; omitted if empty
};

using TextPair = std::pair<BytesView, BytesView>;

class Encoder {
public:
    virtual ~Encoder() = default;

    // Returns true if records include muster's fields in addition to Serf's.
    virtual bool extended() const = 0;

    // A reply is either header(h, false), or header(h, true), begin_body(n), ..., end_body(). In
    // JSON the header and body form one object on one line. The bytes of a body do not depend on
    // its header.
    virtual void header(const ReplyHeader& header, bool body_follows) = 0;
    virtual void begin_body(std::size_t fields) = 0;
    virtual void end_body() = 0;

    virtual void begin_map(std::size_t fields) = 0;
    virtual void end_map() = 0;
    virtual void begin_list(std::size_t elements) = 0;
    virtual void end_list() = 0;
    // Writes a field's key. `key` must stay valid until the field's value has been written.
    virtual void key(std::string_view key) = 0;

    // Writes a string that is normally text but may contain any bytes. JSON replaces invalid UTF-8
    // and adds the original bytes in base64 as a sibling field, whose key has the suffix `Base64`.
    virtual void text(BytesView value) = 0;
    // Writes binary data. JSON uses base64.
    virtual void bytes(BytesView value) = 0;
    // Writes an application payload, which is often text. msgpack writes it like bytes(), and JSON
    // like text(). An empty payload is written as nil.
    virtual void payload(BytesView value) = 0;
    // Writes an IP address as raw bytes in msgpack and as text in JSON.
    virtual void address(const Endpoint& endpoint) = 0;
    // Writes a map from text to text. JSON repeats the pairs that are not valid UTF-8 in a sibling
    // map, with key and value in base64.
    virtual void text_map(std::span<const TextPair> pairs) = 0;
    virtual void uint(std::uint64_t value) = 0;
    virtual void integer(std::int64_t value) = 0;
    virtual void float64(double value) = 0;
    virtual void boolean(bool value) = 0;
    virtual void nil() = 0;

    void text_field(std::string_view name, BytesView value) {
        key(name);
        text(value);
    }
    void text_list_field(std::string_view name, std::span<const std::string> values) {
        key(name);
        begin_list(values.size());
        for (const std::string& value : values)
            text(value);
        end_list();
    }
    void uint_field(std::string_view name, std::uint64_t value) {
        key(name);
        uint(value);
    }
    void payload_field(std::string_view name, BytesView value) {
        key(name);
        payload(value);
    }
    void integer_field(std::string_view name, std::int64_t value) {
        key(name);
        integer(value);
    }
    void float64_field(std::string_view name, double value) {
        key(name);
        float64(value);
    }
    void boolean_field(std::string_view name, bool value) {
        key(name);
        boolean(value);
    }
};

// Writes msgpack in the new profile, which allows str8 and bin, using the shortest forms.
class MsgpackEncoder final : public Encoder {
public:
    // REQUIRES: `out` outlives the encoder.
    MsgpackEncoder(std::string& out, bool extended) : out_(&out), extended_(extended) {}

    bool extended() const override { return extended_; }
    void header(const ReplyHeader& header, bool body_follows) override;
    void begin_body(std::size_t fields) override { begin_map(fields); }
    void end_body() override {}
    void begin_map(std::size_t fields) override;
    void end_map() override {}
    void begin_list(std::size_t elements) override;
    void end_list() override {}
    void key(std::string_view key) override { text(key); }
    void text(BytesView value) override;
    void bytes(BytesView value) override;
    void payload(BytesView value) override { value.empty() ? nil() : bytes(value); }
    void address(const Endpoint& endpoint) override { bytes(endpoint.ip()); }
    void text_map(std::span<const TextPair> pairs) override;
    void uint(std::uint64_t value) override;
    void integer(std::int64_t value) override;
    void float64(double value) override;
    void boolean(bool value) override;
    void nil() override;

private:
    std::string* out_;
    bool extended_;
};

// Writes compact JSON. The CLI also uses it for `--format json`, without headers and with a
// different suffix for base64 keys.
class JsonEncoder final : public Encoder {
public:
    // REQUIRES: `out` outlives the encoder.
    explicit JsonEncoder(std::string& out, std::string_view base64_suffix = "Base64")
        : out_(&out), base64_suffix_(base64_suffix) {}

    bool extended() const override { return true; }
    void header(const ReplyHeader& header, bool body_follows) override;
    void begin_body(std::size_t fields) override;
    void end_body() override;
    void begin_map(std::size_t fields) override;
    void end_map() override;
    void begin_list(std::size_t elements) override;
    void end_list() override;
    void key(std::string_view key) override;
    void text(BytesView value) override;
    void bytes(BytesView value) override;
    void payload(BytesView value) override { value.empty() ? nil() : text(value); }
    void address(const Endpoint& endpoint) override;
    void text_map(std::span<const TextPair> pairs) override;
    void uint(std::uint64_t value) override;
    void integer(std::int64_t value) override;
    void float64(double value) override;
    void boolean(bool value) override;
    void nil() override;

private:
    void open(char bracket, bool is_map);
    void close(char bracket);
    void separate();  // writes the comma before a list element or key, if needed
    void before_value();
    void write_base64_key();
    void write_base64_pairs(std::span<const TextPair> pairs);

    struct Level {
        bool is_map = false;
        bool has_elements = false;
    };
    std::string* out_;
    std::string_view base64_suffix_;
    std::string_view key_;  // the most recent key; valid until its value has been written
    std::array<Level, 16> levels_{};
    std::size_t depth_ = 0;
};

std::unique_ptr<Encoder> make_encoder(Encoding encoding, std::string& out);

}  // namespace muster::format
