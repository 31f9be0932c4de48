// The type of a field as a value, from which the OpenAPI description of the commands is generated.
// type_of() in schema.h derives it from the C++ type.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace muster::api {

struct FieldType {
    // Opaque is a record without a field table.
    enum class Kind : std::uint8_t {
        Text,
        Boolean,
        Unsigned,
        Signed,
        Number,
        Nanoseconds,
        Nullable,
        List,
        Map,
        Record,
        Opaque
    };
    using Getter = FieldType (*)();
    struct Member {
        std::string_view key;  // in RPC
        unsigned options;      // see Field::Option
        Getter type;
    };

    Kind kind;
    Getter element = nullptr;                    // of a Nullable, a List or a Map
    std::vector<Member> (*members)() = nullptr;  // of a Record
};

}  // namespace muster::api
