#include "agent/features/services/marks.h"

#include <fmt/format.h>

#include "swim/base/hash.h"

namespace muster::services {

Bytes encode_mark(Mark mark, const InstanceName& name) {
    return fmt::format("{}{:06x}", static_cast<char>(mark), xxh3_64(name.to_string()) & 0xffffffU);
}

bool has_mark(BytesView counter, Mark mark, const InstanceName& name) {
    return counter.contains(static_cast<char>(mark)) && counter.contains(encode_mark(mark, name));
}

}  // namespace muster::services
