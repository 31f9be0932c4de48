// CRC-32 as computed by zlib (IEEE, reflected polynomial 0xEDB88320), used by memberlist's CRC
// wrapper (docs/protocol/memberlist.md section 1.3). It detects corruption but not tampering.
#pragma once

#include <cstdint>

#include "swim/base/bytes.h"

namespace muster::swim {

std::uint32_t crc32(BytesView bytes);

}  // namespace muster::swim
