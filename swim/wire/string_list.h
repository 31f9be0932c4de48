// A list of strings as a msgpack array, for small stored values. Pure.
#pragma once

#include <vector>

#include "swim/wire/msgpack.h"

namespace muster::swim {

inline void write_string_list(const std::vector<Bytes>& strings, Bytes& out) {
    write_array(strings.size(), out);
    for (const Bytes& each : strings)
        write_string(each, out);
}

// Returns the strings up to the first error, which `in` then reports.
inline std::vector<Bytes> read_string_list(MsgpackReader& in) {
    std::vector<Bytes> strings;
    std::size_t count = 0;
    in.read_array(count);
    for (BytesView each; strings.size() < count && in.read_string(each);)
        strings.emplace_back(each);
    return strings;
}

}  // namespace muster::swim
