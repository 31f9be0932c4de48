#include "agent/frontends/api/wire/schema.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/platform/format/timestamp.h"

namespace muster::api {

namespace {

bool has_option(const FieldWriter& writer, Field::Option option) {
    return (writer.options & option) != 0;
}

bool is_left_out(const FieldWriter& writer, const Field& field) {
    if (writer.json) {
        return field.json_key.empty() ||
               ((field.options & Field::JsonOmitIfEmpty) != 0 && field.is_empty(field.value));
    }
    return field.rpc_key.empty() ||
           ((field.options & Field::ExtendedOnly) != 0 && !writer.encoder.extended()) ||
           ((field.options & Field::OmitIfEmpty) != 0 && field.is_empty(field.value));
}

}  // namespace

void read_fields(RecordReader& reader, const Fields& fields) {
    for (const Field& field : fields)
        if (!field.rpc_key.empty())
            field.read(reader, field);
}

std::vector<FieldType::Member> rpc_members(const Fields& fields) {
    std::vector<FieldType::Member> members;
    for (const Field& field : fields)
        if (!field.rpc_key.empty())
            members.push_back({field.rpc_key, field.options, field.type});
    return members;
}

void write_fields(const FieldWriter& writer, Fields fields, bool is_body) {
    std::erase_if(fields, [&](const Field& field) { return is_left_out(writer, field); });
    if (!writer.json)
        std::ranges::sort(fields, {}, &Field::rpc_key);
    format::Encoder& encoder = writer.encoder;
    const unsigned null_option = writer.json ? Field::JsonNullIfEmpty : Field::NullIfEmpty;
    is_body ? encoder.begin_body(fields.size()) : encoder.begin_map(fields.size());
    for (const Field& field : fields) {
        encoder.key(writer.json ? field.json_key : field.rpc_key);
        if ((field.options & null_option) != 0 && field.is_empty(field.value))
            encoder.nil();
        else
            field.write({encoder, writer.json, field.options}, field.value);
    }
    is_body ? encoder.end_body() : encoder.end_map();
}

std::string encode_fields(Fields fields, format::Encoding encoding) {
    std::string body;
    write_fields({*format::make_encoder(encoding, body)}, std::move(fields), /*is_body=*/true);
    return body;
}

std::string fields_to_json(Fields fields) {
    std::string line;
    format::JsonEncoder json(line, base64_suffix);
    write_fields({.encoder = json, .json = true}, std::move(fields));
    return line += '\n';
}

void write_value(const FieldWriter& writer, const Bytes& value) {
    if (!writer.json && has_option(writer, Field::Payload))
        writer.encoder.payload(value);
    else if (!writer.json && has_option(writer, Field::Binary))
        writer.encoder.bytes(value);
    else
        writer.encoder.text(value);
}

void write_value(const FieldWriter& writer, bool value) {
    writer.encoder.boolean(value);
}

void write_value(const FieldWriter& writer, std::uint64_t value) {
    if (has_option(writer, Field::Decimal))
        writer.encoder.text(std::to_string(value));
    else
        writer.encoder.uint(value);
}

void write_value(const FieldWriter& writer, std::int64_t value) {
    if (writer.json && has_option(writer, Field::Timestamp))
        writer.encoder.text(format::to_rfc3339(value));
    else
        writer.encoder.integer(value);
}

void write_value(const FieldWriter& writer, double value) {
    writer.encoder.float64(value);
}

void write_value(const FieldWriter& writer, Duration value) {
    if (!writer.json)
        writer.encoder.integer(value.count());
    else if (has_option(writer, Field::WholeMillis))
        writer.encoder.integer(value / std::chrono::milliseconds(1));
    else
        writer.encoder.float64(std::chrono::duration<double, std::milli>(value).count());
}

void write_value(const FieldWriter& writer, const format::TextMap& value) {
    const std::vector<format::TextPair> pairs(value.begin(), value.end());
    writer.encoder.text_map(pairs);
}

void write_value(const FieldWriter& writer, const CountMap& value) {
    writer.encoder.begin_map(value.size());
    for (const auto& [key, count] : value)
        writer.encoder.uint_field(key, count);
    writer.encoder.end_map();
}

}  // namespace muster::api
