#include "agent/platform/format/encoder.h"

#include <charconv>
#include <cmath>

#include "agent/platform/format/escape.h"
#include "swim/base/assert.h"

namespace muster::format {

std::unique_ptr<Encoder> make_encoder(Encoding encoding, std::string& out) {
    if (encoding == Encoding::Json)
        return std::make_unique<JsonEncoder>(out);
    return std::make_unique<MsgpackEncoder>(out, encoding == Encoding::Extended);
}

namespace {

template <class Number>
void append_number(Number value, std::string& out) {
    char digits[32];
    const auto result = std::to_chars(digits, digits + sizeof digits, value);
    out.append(digits, result.ptr);
}

}  // namespace

void JsonEncoder::header(const ReplyHeader& header, bool body_follows) {
    *out_ += "{\"Seq\":";
    append_number(header.seq, *out_);
    *out_ += ",\"Error\":";
    append_json_string(header.error, *out_);
    if (!header.code.empty())
        append_json_string(header.code, *out_ += ",\"Code\":");
    if (!body_follows)
        *out_ += "}\n";
}

// header() has already opened the object and written fields, so the first body field needs a comma.
void JsonEncoder::begin_body(std::size_t /*fields*/) {
    depth_ = 1;
    levels_[0] = {.is_map = true, .has_elements = true};
}

void JsonEncoder::end_body() {
    close('}');
    *out_ += '\n';
}

void JsonEncoder::open(char bracket, bool is_map) {
    before_value();
    MUSTER_ASSERT(depth_ < levels_.size());
    *out_ += bracket;
    levels_[depth_++] = {.is_map = is_map, .has_elements = false};
}

void JsonEncoder::close(char bracket) {
    MUSTER_ASSERT(depth_ > 0);
    --depth_;
    *out_ += bracket;
}

void JsonEncoder::separate() {
    if (depth_ == 0)
        return;
    if (levels_[depth_ - 1].has_elements)
        *out_ += ',';
    levels_[depth_ - 1].has_elements = true;
}

void JsonEncoder::before_value() {
    if (depth_ > 0 && !levels_[depth_ - 1].is_map)
        separate();
}

void JsonEncoder::begin_map(std::size_t /*fields*/) {
    open('{', /*is_map=*/true);
}

void JsonEncoder::end_map() {
    close('}');
}

void JsonEncoder::begin_list(std::size_t /*elements*/) {
    open('[', /*is_map=*/false);
}

void JsonEncoder::end_list() {
    close(']');
}

void JsonEncoder::key(std::string_view key) {
    separate();
    append_json_string(key, *out_);
    *out_ += ':';
    key_ = key;
}

// A list element has no key for a base64 sibling field, so its invalid bytes are only replaced.
void JsonEncoder::text(BytesView value) {
    before_value();
    const bool valid_utf8 = append_json_string(value, *out_);
    if (valid_utf8 || depth_ == 0 || !levels_[depth_ - 1].is_map)
        return;
    write_base64_key();
    *out_ += '"';
    append_base64(value, *out_);
    *out_ += '"';
}

void JsonEncoder::write_base64_key() {
    separate();
    append_json_string(std::string(key_).append(base64_suffix_), *out_);
    *out_ += ':';
}

void JsonEncoder::bytes(BytesView value) {
    before_value();
    *out_ += '"';
    append_base64(value, *out_);
    *out_ += '"';
}

// JSON clients need an address to connect to, so IPv4-mapped addresses are written as plain IPv4.
void JsonEncoder::address(const Endpoint& endpoint) {
    text(endpoint.plain().ip_text());
}

void JsonEncoder::text_map(std::span<const TextPair> pairs) {
    bool valid_utf8 = true;
    before_value();
    *out_ += '{';
    for (const TextPair& pair : pairs) {
        if (&pair != &pairs.front())
            *out_ += ',';
        valid_utf8 = append_json_string(pair.first, *out_) && valid_utf8;
        *out_ += ':';
        valid_utf8 = append_json_string(pair.second, *out_) && valid_utf8;
    }
    *out_ += '}';
    if (!valid_utf8 && depth_ > 0 && levels_[depth_ - 1].is_map)
        write_base64_pairs(pairs);
}

void JsonEncoder::write_base64_pairs(std::span<const TextPair> pairs) {
    write_base64_key();
    bool first = true;
    *out_ += '{';
    for (const auto& [name, value] : pairs) {
        if (is_utf8(name) && is_utf8(value))
            continue;
        *out_ += first ? "\"" : ",\"";
        append_base64(name, *out_);
        *out_ += "\":\"";
        append_base64(value, *out_);
        *out_ += '"';
        first = false;
    }
    *out_ += '}';
}

void JsonEncoder::uint(std::uint64_t value) {
    before_value();
    append_number(value, *out_);
}

void JsonEncoder::integer(std::int64_t value) {
    before_value();
    append_number(value, *out_);
}

void JsonEncoder::float64(double value) {
    before_value();
    if (std::isfinite(value))
        append_number(value, *out_);
    else
        *out_ += "null";
}

void JsonEncoder::boolean(bool value) {
    before_value();
    *out_ += value ? "true" : "false";
}

void JsonEncoder::nil() {
    before_value();
    *out_ += "null";
}

}  // namespace muster::format
