// Value is a decoded request or reply: a small tree, parsed from msgpack or from a line of JSON.
//
// It is not meant for hot paths, so replies are encoded without a tree
// (agent/platform/format/encoder.h). Text and byte strings are the same type here, because clients
// send either for both (docs/protocol/rpc.md section 2.2). The parsers accept untrusted input, and
// never allocate memory for a size that a header merely declares.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::api {

class Value {
public:
    struct Field;
    using List = std::vector<Value>;
    using Map = std::vector<Field>;  // in the order received; the last duplicate key wins

    Value() = default;
    explicit Value(bool value);
    explicit Value(std::uint64_t value);
    explicit Value(std::int64_t value);  // a non-negative value is stored as unsigned
    explicit Value(double value);
    explicit Value(Bytes value);
    explicit Value(List value);
    explicit Value(Map value);

    bool is_nil() const { return std::holds_alternative<std::monostate>(state_); }
    // These accessors return null or nullopt if the value has another type.
    const bool* boolean() const { return std::get_if<bool>(&state_); }
    const Bytes* text() const { return std::get_if<Bytes>(&state_); }
    const List* list() const { return std::get_if<List>(&state_); }
    const Map* map() const { return std::get_if<Map>(&state_); }
    List* list() { return std::get_if<List>(&state_); }
    Map* map() { return std::get_if<Map>(&state_); }
    std::optional<std::uint64_t> uint() const;    // any non-negative integer
    std::optional<std::int64_t> integer() const;  // any integer that fits
    std::optional<double> number() const;         // any number

    // Returns a field of a map, or null if the field is absent or this is not a map.
    const Value* find(std::string_view key) const;
    // Returns the name of the type for error messages, such as "text" or "a list".
    const char* kind_name() const;

private:
    std::variant<std::monostate, bool, std::uint64_t, std::int64_t, double, Bytes, List, Map>
        state_;
};

struct Value::Field {
    Bytes key;
    Value value;
};

// Defined here because a constructor may have to destroy state_, which requires a complete Field.
inline Value::Value(bool value) : state_(value) {}
inline Value::Value(std::uint64_t value) : state_(value) {}
inline Value::Value(double value) : state_(value) {}
inline Value::Value(Bytes value) : state_(std::move(value)) {}
inline Value::Value(List value) : state_(std::move(value)) {}
inline Value::Value(Map value) : state_(std::move(value)) {}

struct ValueLimits {
    std::size_t values = 65536;  // the total, including containers but not keys
    unsigned depth = 16;
};

// Parses exactly one object, with no trailing bytes. Map keys must be text or bytes. Extension
// types are rejected.
Result<Value> parse_msgpack(BytesView object, const ValueLimits& limits);
// Parses exactly one JSON text. Strings must be valid UTF-8.
Result<Value> parse_json(std::string_view text, const ValueLimits& limits);

}  // namespace muster::api
