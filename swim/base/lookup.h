// Looks up the name of an enumerator.
#pragma once

#include <cstddef>
#include <initializer_list>

namespace muster {

// Returns the name of an enumerator. `names` has their order, and they must count from 0.
template <class Enum>
constexpr const char* enum_name(Enum value, std::initializer_list<const char*> names) {
    const auto index = static_cast<std::size_t>(value);
    return index < names.size() ? names.begin()[index] : "unknown";
}

}  // namespace muster
