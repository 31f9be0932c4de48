// Encodes and decodes several values as one msgpack array, which is shorter than a map of fields.
#pragma once

#include <cstddef>

#include "agent/core/election/field_codec.h"

namespace muster::locks {

template <class... T>
void encode_tuple(Bytes& out, const T&... values) {
    swim::write_array(sizeof...(T), out);
    (election::encode_value(values, out), ...);
}

template <class... T>
bool decode_tuple(swim::MsgpackReader& reader, T&... values) {
    std::size_t count = 0;
    return reader.read_array(count) && count == sizeof...(T) &&
           (election::decode_value(reader, values) && ...);
}

}  // namespace muster::locks
