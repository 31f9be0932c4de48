// Field tables, which map a struct to the msgpack record that memberlist or Serf uses for it. One
// table gives both the decoder and the encoder:
//
//     constexpr Field<Join> join_fields[] = {
//         field<&Join::ltime>("LTime"),
//         field<&Join::node>("Node"),
//     };
//     AsRecord<join_fields>::write(join, out);
//
// A codec is a type with the static functions read() and write(). When read() returns false, the
// reason is in the FieldError or, if that has none, in the reader.
#pragma once

#include <algorithm>
#include <array>
#include <concepts>
#include <cstring>
#include <limits>
#include <string>
#include <utility>

#include "swim/wire/msgpack.h"

namespace muster::swim {

struct FieldError {
    // Adds an enclosing field to the path, and returns false.
    bool fail_in(BytesView name);
    // Returns true if `count` is at most `limit`. Otherwise sets the reason.
    bool within(std::size_t count, std::size_t limit);

    std::string path;  // such as "Events.LTime"; empty if the error is outside all known fields
    std::string reason;
};

template <class T>
struct Field {
    using Owner = T;

    BytesView name;
    bool (*read)(MsgpackReader& in, T& record, FieldError& error);
    void (*write)(const T& record, Bytes& out);
    bool (*is_omitted)(const T& record) = [](const T& /*record*/) { return false; };
};

// A boolean, a number or a string. An integer that is written must not be negative.
struct AsScalar {
    template <class T>
    static bool read(MsgpackReader& in, T& value, FieldError& /*error*/) {
        if constexpr (std::same_as<T, bool>) {
            return in.read_bool(value);
        } else if constexpr (std::same_as<T, double>) {
            return in.read_double(value);
        } else if constexpr (std::same_as<T, std::int64_t>) {
            return in.read_int(value);
        } else if constexpr (std::unsigned_integral<T>) {
            std::uint64_t wide = 0;
            const bool ok = in.read_uint(wide, std::numeric_limits<T>::max());
            value = static_cast<T>(wide);
            return ok;
        } else {
            BytesView text;
            const bool ok = in.read_string(text);
            value = text;
            return ok;
        }
    }
    static void write(bool value, Bytes& out) { write_bool(value, out); }
    static void write(double value, Bytes& out) { write_double(value, out); }
    static void write(BytesView value, Bytes& out) { write_string(value, out); }
    static void write(std::integral auto value, Bytes& out) {
        write_uint(static_cast<std::uint64_t>(value), out);
    }
};

// A Go byte slice, which may also arrive as an array of integers.
struct AsBytes {
    static bool read(MsgpackReader& in, BytesView& value, FieldError& /*error*/) {
        return in.read_bytes(value);
    }
    static void write(BytesView value, Bytes& out) { write_string(value, out); }
};

// A vector of at most `Limit` elements.
template <std::size_t Limit, class Element = AsScalar>
struct AsList {
    static bool read(MsgpackReader& in, auto& list, FieldError& error) {
        std::size_t count = 0;
        if (!in.read_array(count) || !error.within(count, Limit))
            return false;
        list.clear();
        for (std::size_t i = 0; i < count; ++i)
            if (!Element::read(in, list.emplace_back(), error))
                return false;
        return true;
    }
    static void write(const auto& list, Bytes& out) {
        write_array(list.size(), out);
        for (const auto& element : list)
            Element::write(element, out);
    }
};

// A vector of at most `Limit` pairs of a name and a value, as a map.
template <std::size_t Limit, class Value = AsScalar>
struct AsMap {
    static bool read(MsgpackReader& in, auto& pairs, FieldError& error) {
        std::size_t count = 0;
        if (!in.read_map(count) || !error.within(count, Limit))
            return false;
        pairs.clear();
        for (std::size_t i = 0; i < count; ++i) {
            auto& [name, value] = pairs.emplace_back();
            if (!in.read_string(name) || !Value::read(in, value, error))
                return false;
        }
        return true;
    }
    static void write(const auto& pairs, Bytes& out) {
        write_map(pairs.size(), out);
        for (const auto& [name, value] : pairs) {
            write_string(name, out);
            Value::write(value, out);
        }
    }
};

template <class Codec>
struct NilIfEmpty : Codec {
    static void write(const auto& value, Bytes& out) {
        if (value.empty())
            write_nil(out);
        else
            Codec::write(value, out);
    }
};

// Leaves out a field that is zero or empty.
template <class Codec = AsScalar>
struct OmitEmpty : Codec {
    template <class T>
    static bool is_omitted(const T& value) {
        if constexpr (requires { value.empty(); })
            return value.empty();
        else
            return value == T{};
    }
};

// A std::optional, which is nullopt if the field is absent.
template <class Codec = AsScalar>
struct AsOptional {
    static bool read(MsgpackReader& in, auto& value, FieldError& error) {
        return Codec::read(in, value.emplace(), error);
    }
    static void write(const auto& value, Bytes& out) { Codec::write(*value, out); }
    static bool is_omitted(const auto& value) { return !value; }
};

// A field that the decoder skips, whatever its type.
template <class Codec = AsScalar>
struct WriteOnly : Codec {
    static bool read(MsgpackReader& in, auto& /*value*/, FieldError& /*error*/) {
        return in.skip();
    }
};

template <class Codec, class T>
bool omits(const T& value) {
    if constexpr (requires { Codec::is_omitted(value); })
        return Codec::is_omitted(value);
    return false;
}

template <class T, class Value>
T owner_of(Value T::* member);

// Returns the table row for a data member. `Inner` leads on into nested structs.
template <auto Outer, auto... Inner, class Codec = AsScalar>
constexpr auto field(BytesView name, Codec /*codec*/ = {}) {
    using T = decltype(owner_of(Outer));
    return Field<T>{
        name,
        [](MsgpackReader& in, T& record, FieldError& error) {
            return Codec::read(in, ((record.*Outer).*....*Inner), error);
        },
        [](const T& record, Bytes& out) { Codec::write(((record.*Outer).*....*Inner), out); },
        [](const T& record) { return omits<Codec>(((record.*Outer).*....*Inner)); }};
}

// A struct, as a map with sorted keys. The decoder skips unknown keys, lets the last duplicate win
// and reads nil as an empty map. The loops over the table are expanded at compile time, because
// every packet passes through them.
template <const auto& Table>
class AsRecord {
public:
    using Type = std::remove_cvref_t<decltype(Table[0])>::Owner;

    static bool read(MsgpackReader& in, Type& record, FieldError& error) {
        std::size_t count = 0;
        if (!in.read_map(count))
            return false;
        for (std::size_t i = 0; i < count; ++i) {
            BytesView key;
            if (!in.read_string(key) || !read_field(key, in, record, error))
                return false;
        }
        return true;
    }

    // Reads the value that belongs to `key`.
    template <std::size_t Row = 0>
    static bool read_field(BytesView key, MsgpackReader& in, Type& record, FieldError& error) {
        if constexpr (Row == std::size(Table)) {
            return in.skip();
        } else {
            constexpr Field<Type> row = Table[Row];
            // g++ does not always inline operator==, which costs a sixth of the decoding time.
            constexpr std::size_t size = row.name.size();
            if (key.size() != size || std::memcmp(key.data(), row.name.data(), size) != 0)
                return read_field<Row + 1>(key, in, record, error);
            return row.read(in, record, error) || error.fail_in(row.name);
        }
    }

    static void write(const Type& record, Bytes& out) {
        write_rows(record, out, std::make_index_sequence<std::size(Table)>());
    }

private:
    static constexpr auto sorted = [] {
        auto rows = std::to_array(Table);
        // NOLINTNEXTLINE(modernize-use-ranges): clang would check its concepts for each table
        std::sort(rows.begin(), rows.end(),
                  [](const auto& a, const auto& b) { return a.name < b.name; });
        return rows;
    }();

    template <std::size_t... Row>
    static void write_rows(const Type& record, Bytes& out, std::index_sequence<Row...> /*rows*/) {
        write_map((std::size_t{!Table[Row].is_omitted(record)} + ...), out);
        (write_row<Row>(record, out), ...);
    }

    template <std::size_t Row>
    static void write_row(const Type& record, Bytes& out) {
        constexpr Field<Type> row = sorted[Row];
        if (!row.is_omitted(record)) {
            write_string(row.name, out);
            row.write(record, out);
        }
    }
};

}  // namespace muster::swim
