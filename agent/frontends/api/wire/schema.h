// Field tables. A request or reply is a struct that lists its fields once:
//
//     struct DrainReply {
//         bool draining = false;
//         std::optional<std::int64_t> until_ns = {};
//
//         Fields fields() {  // RPC key, JSON key, member, options
//             return {{"Draining", "draining", draining},
//                     {"Until", "until", until_ns, Field::Timestamp}};
//         }
//     };
//
// That table gives the decoder, the encoders for msgpack and JSON lines, and the JSON that the CLI
// and HTTP show. RPC keys are written in bytewise order, as Serf writes them. JSON keys keep the
// table's order, and a field without a JSON key is not shown. An empty optional is written as null.
//
// A struct may also have `Result<void> validate() const`, which returns what is wrong with a
// decoded value. A reply that no table can describe has `void read(RecordReader&)`
// instead of fields(), and a hand-written encoder.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "agent/frontends/api/wire/field_type.h"
#include "agent/frontends/api/wire/keyword.h"
#include "agent/frontends/api/wire/record_reader.h"
#include "agent/platform/format/encoder.h"

namespace muster::api {

// The state for writing one field. `json` selects the JSON for users rather than the RPC form.
struct FieldWriter {
    format::Encoder& encoder;
    bool json = false;
    unsigned options = 0;
};

// One row of a table. It refers to a member of the struct that returned it.
struct Field {
    enum Option : unsigned {
        ExtendedOnly = 1U << 0U,     // not sent to Serf's clients
        OmitIfEmpty = 1U << 1U,      // RPC omits the key if the value is absent, empty or zero
        NullIfEmpty = 1U << 2U,      // RPC has null for an empty or zero value
        JsonNullIfEmpty = 1U << 3U,  // the same in JSON
        Payload = 1U << 4U,          // see Encoder::payload()
        Binary = 1U << 5U,           // a list of byte strings rather than texts
        Timestamp = 1U << 6U,        // nanoseconds since 1970, which JSON shows in RFC 3339
        WholeMillis = 1U << 7U,      // JSON shows a Duration in ms; this drops the fraction
        Decimal = 1U << 8U,          // a std::uint64_t as text, which JSON parsers cannot round
        JsonOmitIfEmpty = 1U << 9U,  // like OmitIfEmpty, in JSON
    };

    template <class T>
    Field(std::string_view rpc, std::string_view json, T& member, unsigned flags = 0);
    template <class T>
        requires(!std::is_array_v<T>)
    Field(std::string_view rpc, T& member, unsigned flags = 0) : Field(rpc, {}, member, flags) {}

    std::string_view rpc_key;
    std::string_view json_key;
    unsigned options;
    void* value;
    void (*read)(RecordReader& reader, const Field& field);
    void (*write)(const FieldWriter& writer, const void* value);
    bool (*is_empty)(const void* value);
    FieldType::Getter type;
};

using Fields = std::vector<Field>;

// Returns the table of `record`. Specialise this for a struct of another layer.
template <class T>
Fields fields_of(T& record) {
    return record.fields();
}

// The templates below only select code by type. These functions do the work for all tables.
void read_fields(RecordReader& reader, const Fields& fields);
// Writes a nested map, or the body of a reply.
void write_fields(const FieldWriter& writer, Fields fields, bool is_body = false);

void write_value(const FieldWriter& writer, const Bytes& value);
void write_value(const FieldWriter& writer, bool value);
void write_value(const FieldWriter& writer, std::uint64_t value);
void write_value(const FieldWriter& writer, std::int64_t value);
void write_value(const FieldWriter& writer, double value);
void write_value(const FieldWriter& writer, Duration value);
void write_value(const FieldWriter& writer, const format::TextMap& value);
void write_value(const FieldWriter& writer, const CountMap& value);

template <class T>
concept Optional = std::same_as<T, std::optional<typename T::value_type>>;
template <class T>
concept Named = std::same_as<T, Keyword<typename T::Enumeration>>;
template <class T>
concept Readable = requires(RecordReader& reader, T& value) { reader.read("", value); };

// Writing never changes a record, so it may use the table of a const one.
template <class T>
Fields const_fields(const T& record) {
    return fields_of(const_cast<T&>(record));  // NOLINT(cppcoreguidelines-pro-type-const-cast)
}

template <class T>
void write_value(const FieldWriter& writer, const T& value) {
    if constexpr (Optional<T>) {
        value ? write_value(writer, *value) : writer.encoder.nil();
    } else if constexpr (Named<T>) {
        write_value(writer, value.text);
    } else if constexpr (requires { value.begin(); }) {
        writer.encoder.begin_list(value.size());
        for (const auto& element : value)
            write_value(writer, element);
        writer.encoder.end_list();
    } else {
        write_fields(writer, const_fields(value));
    }
}

template <class T>
void read_record(RecordReader& reader, T& record) {
    if constexpr (requires { record.read(reader); })
        record.read(reader);
    else
        read_fields(reader, fields_of(record));
    if constexpr (requires { record.validate(); }) {
        if (const auto result = reader.error() ? Result<void>() : record.validate(); !result)
            reader.fail(result.error().text);
    }
}

template <class T>
void read_nested(RecordReader& parent, std::string_view key, const Value& value, T& record) {
    RecordReader reader(value, key);
    read_record(reader, record);
    if (reader.error())
        parent.fail(reader.error()->text);
}

// Reads a field of any type that a table may have.
template <class T>
void read_value(RecordReader& reader, std::string_view key, T& target, unsigned options = 0) {
    if constexpr (Optional<T>) {
        if (reader.has(key))
            read_value(reader, key, target.emplace(typename T::value_type{}), options);
    } else if constexpr (std::same_as<T, std::vector<Bytes>>) {
        (options & Field::Binary) != 0 ? reader.read_binary(key, target) : reader.read(key, target);
    } else if constexpr (std::same_as<T, std::uint64_t>) {
        (options & Field::Decimal) != 0 ? reader.read_decimal(key, target)
                                        : reader.read(key, target);
    } else if constexpr (Named<T>) {
        reader.read(key, target.text);
    } else if constexpr (Readable<T>) {
        reader.read(key, target);
    } else if constexpr (requires { target.emplace_back(); }) {
        for (const Value& element : reader.list(key))
            read_nested(reader, key, element, target.emplace_back());
    } else if (const Value* value = reader.find(key)) {
        read_nested(reader, key, *value, target);
    }
}

template <class T>
bool is_empty_value(const T& value) {
    if constexpr (Optional<T>)
        return !value;
    else if constexpr (Named<T>)
        return value.text.empty();
    else if constexpr (requires { value.empty(); })
        return value.empty();
    else if constexpr (std::is_arithmetic_v<T> || std::same_as<T, Duration>)
        return value == T{};
    else
        return false;
}

std::vector<FieldType::Member> rpc_members(const Fields& fields);

template <class T>
FieldType type_of() {
    using Kind = FieldType::Kind;
    if constexpr (std::same_as<T, Bytes> || Named<T>)
        return {Kind::Text};
    else if constexpr (std::same_as<T, bool>)
        return {Kind::Boolean};
    else if constexpr (std::is_integral_v<T>)
        return {std::is_signed_v<T> ? Kind::Signed : Kind::Unsigned};
    else if constexpr (std::same_as<T, double>)
        return {Kind::Number};
    else if constexpr (std::same_as<T, Duration>)
        return {Kind::Nanoseconds};
    else if constexpr (requires { typename T::mapped_type; })
        return {Kind::Map, type_of<typename T::mapped_type>};
    else if constexpr (requires { typename T::value_type; })
        return {Optional<T> ? Kind::Nullable : Kind::List, type_of<typename T::value_type>};
    else if constexpr (requires(T record, RecordReader reader) { record.read(reader); })
        return {Kind::Opaque};
    else
        return {Kind::Record, nullptr, [] { return rpc_members(const_fields(T{})); }};
}

template <class T>
Field::Field(std::string_view rpc, std::string_view json, T& member, unsigned flags)
    : rpc_key(rpc),
      json_key(json),
      options(flags),
      value(&member),
      read([](RecordReader& reader, const Field& field) {
          read_value(reader, field.rpc_key, *static_cast<T*>(field.value), field.options);
      }),
      write([](const FieldWriter& writer, const void* source) {
          write_value(writer, *static_cast<const T*>(source));
      }),
      is_empty([](const void* source) { return is_empty_value(*static_cast<const T*>(source)); }),
      type(type_of<T>) {}

// Decodes a request or a reply. An error starts with `name` and names the field.
template <class T>
Result<T> decode(const Value& body, std::string_view name) {
    T record{};
    RecordReader reader(body, name);
    read_record(reader, record);
    if (reader.error())
        return *reader.error();
    return record;
}

std::string encode_fields(Fields fields, format::Encoding encoding);
std::string fields_to_json(Fields fields);

// Encodes the body of a request or a reply.
template <class T>
std::string encode(const T& record, format::Encoding encoding = format::Encoding::Extended) {
    return encode_fields(const_fields(record), encoding);
}

// The JSON of `muster --format json` and of HTTP is a contract (docs/api.md), so keys never change.
// To add one, see "Add a key to a response" in docs/architecture.md.
//
// Invalid UTF-8 is replaced, and a sibling key with this suffix has the original bytes.
inline constexpr std::string_view base64_suffix = "_base64";

// Returns a record as one line of JSON.
template <class T>
std::string to_json(const T& record) {
    return fields_to_json(const_fields(record));
}

// Returns one line of JSON for each record.
template <class T>
std::string to_json_lines(const std::vector<T>& records) {
    std::string lines;
    for (const T& record : records)
        lines += to_json(record);
    return lines;
}

// Returns one line of JSON whose fields `write` produces, for shapes that no table describes.
template <class Write>
std::string json_object(Write write) {
    std::string line;
    format::JsonEncoder json(line, base64_suffix);
    json.begin_map(0);
    write(json);
    json.end_map();
    return line += '\n';
}

// Writes one field of a hand-written JSON object, as a table would.
template <class T>
void json_field(format::Encoder& json, std::string_view key, const T& value, unsigned options = 0) {
    json.key(key);
    if ((options & Field::JsonNullIfEmpty) != 0 && is_empty_value(value))
        json.nil();
    else
        write_value({.encoder = json, .json = true, .options = options}, value);
}

}  // namespace muster::api
