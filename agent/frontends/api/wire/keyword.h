// Keyword is a field whose value is an enumerator, and which travels as that enumerator's name. A
// newer agent may send another name. That equals no enumerator, and is shown as it came.
#pragma once

#include "swim/base/bytes.h"

namespace muster::api {

// REQUIRES: to_string(Enum) returns the names.
template <class Enum>
struct Keyword {
    using Enumeration = Enum;

    Keyword() = default;
    Keyword(Enum value) : text(to_string(value)) {}  // NOLINT(google-explicit-constructor)
    explicit Keyword(BytesView name) : text(name) {}

    bool operator==(Enum value) const { return text == to_string(value); }
    bool operator==(const Keyword&) const = default;

    Bytes text;
};

}  // namespace muster::api
