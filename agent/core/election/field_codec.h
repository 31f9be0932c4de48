// Encodes and decodes msgpack maps of named fields. One description serves both directions: it
// calls a FieldWriter or a FieldReader with each key and value, so the two cannot diverge. This is
// used for the election's own formats (record, hard state, messages). Serf's formats are in
// agent/core/cluster.
//
// Decoding is strict. Each field that is not optional must appear exactly once, with the right type
// and within its range, and no bytes may follow the map. Unknown entries are skipped, unless the
// description keeps them with rest().
//
// To support another type, declare encode_value() and decode_value() next to it, as record.h does.
#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/wire/msgpack.h"

namespace muster::election {

inline constexpr std::size_t max_text = 255;
inline constexpr std::size_t max_fields = 32;
inline constexpr std::size_t max_list_size = 16;

// ---- Values ----

template <class T>
concept Number = (std::unsigned_integral<T> && !std::same_as<T, bool>) || std::is_enum_v<T>;

template <Number T>
void encode_value(const T& value, Bytes& out) {
    swim::write_uint(static_cast<std::uint64_t>(value), out);
}
template <Number T>
bool decode_value(swim::MsgpackReader& reader, T& value) {
    std::uint64_t wide = 0;
    if constexpr (std::is_enum_v<T>) {
        using Base = std::underlying_type_t<T>;
        if (!reader.read_uint(wide, std::numeric_limits<Base>::max()))
            return false;
    } else if (!reader.read_uint(wide, std::numeric_limits<T>::max())) {
        return false;
    }
    value = static_cast<T>(wide);
    return true;
}

void encode_value(const bool& value, Bytes& out);
bool decode_value(swim::MsgpackReader& reader, bool& value);
void encode_value(const Bytes& value, Bytes& out);
bool decode_value(swim::MsgpackReader& reader, Bytes& value);

template <class T>
void encode_value(const std::vector<T>& values, Bytes& out) {
    swim::write_array(values.size(), out);
    for (const T& value : values)
        encode_value(value, out);
}
template <class T>
bool decode_value(swim::MsgpackReader& reader, std::vector<T>& values) {
    std::size_t count = 0;
    if (!reader.read_array(count) || count > max_list_size)
        return false;
    values.assign(count, T{});
    for (T& value : values)
        if (!decode_value(reader, value))
            return false;
    return true;
}

// ---- Maps ----

// Constrains a description to some types. Its value is const for a FieldWriter, and not for a
// FieldReader.
template <class Value, class... Types>
concept OneOf = (std::same_as<std::remove_const_t<Value>, Types> || ...);

class FieldWriter {
public:
    template <class T>
    void operator()(const char* key, const T& value) {
        swim::write_string(key, body_);
        encode_value(value, body_);
        ++entries_;
    }
    template <class T>
    void operator()(const char* key, const std::optional<T>& value) {
        if (value)
            (*this)(key, *value);
    }
    // Adds a value that is already encoded.
    void raw(const char* key, BytesView value);
    // Adds entries whose keys and values are already encoded.
    void rest(BytesView entries, std::uint8_t count);

    void finish(Bytes& out) const;

private:
    Bytes body_;
    std::size_t entries_ = 0;
};

class FieldReader {
public:
    // `map` must outlive the reader.
    explicit FieldReader(BytesView map);

    template <class T>
    void operator()(const char* key, T& value) {
        const BytesView bytes = take(key);
        if (bytes.empty())
            return fail(key, "missing");
        swim::Scratch scratch;
        swim::MsgpackReader reader(bytes, scratch);
        if (!decode_value(reader, value) || reader.consumed() != bytes.size())
            fail(key, "wrong type or out of range");
    }
    template <class T>
    void operator()(const char* key, std::optional<T>& value) {
        value.reset();
        if (has(key))
            (*this)(key, value.emplace());
    }
    // Returns the encoded value, or an empty view if the key is absent.
    BytesView take(const char* key);
    bool has(const char* key) const;
    // Appends the encoded entries that have not been read, and counts them.
    void rest(Bytes& entries, std::uint8_t& count) const;
    void fail(const char* key, const char* reason);

    // Returns the first error, or an empty string.
    const std::string& error() const { return error_; }

private:
    struct Entry {
        BytesView key;
        BytesView value;
        BytesView key_and_value;
        bool taken = false;
    };
    void read(BytesView map);

    std::array<Entry, max_fields> entries_{};
    std::size_t size_ = 0;
    std::string error_;
};

}  // namespace muster::election
