#include "agent/core/ring/hash.h"

#include "swim/base/byte_order.h"

namespace muster::ring {
void HashSeries::begin(BytesView first, BytesView second) {
    buffer_.assign(first);
    buffer_.append(second);
    buffer_.append(4, '\0');
}

std::uint64_t HashSeries::operator()(std::uint32_t j) {
    store_little_endian(j, 4, buffer_.data() + buffer_.size() - 4);
    return xxh3_64(buffer_);
}

}  // namespace muster::ring
