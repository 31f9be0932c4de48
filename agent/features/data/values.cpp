#include "agent/features/data/values.h"

#include <limits>

#include "agent/features/data/document.h"
#include "swim/wire/msgpack.h"

namespace muster::data {

Bytes encode_values(std::uint64_t version, const Values& values) {
    Bytes out;
    swim::write_array(2, out);
    swim::write_uint(version, out);
    swim::write_map(values.size(), out);
    for (const auto& [key, value] : values) {
        swim::write_string(key, out);
        swim::write_string(value, out);
    }
    return out;
}

// Later versions may append elements to the array.
Result<VersionedValues> decode_values(BytesView section) {
    VersionedValues result;
    if (section.empty())
        return result;
    if (section.size() > max_document_size)
        return Error{"the data exceeds " + std::to_string(max_document_size) + " bytes"};
    swim::Scratch scratch;
    swim::MsgpackReader in(section, scratch);
    std::size_t elements = 0;
    std::size_t entries = 0;
    if (!in.read_array(elements) || elements < 2)
        return Error{"the data is malformed: expected a version and a map"};
    in.read_uint(result.version, std::numeric_limits<std::uint64_t>::max());
    in.read_map(entries);
    BytesView key;
    BytesView value;
    for (; entries > 0 && in.read_string(key) && in.read_string(value); --entries)
        result.values.emplace_hint(result.values.end(), key, value);
    if (in.failed())
        return Error{"the data is malformed: " + in.reason()};
    return result;
}

}  // namespace muster::data
