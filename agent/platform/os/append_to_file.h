// Appends to a file durably.
#pragma once

#include <cstddef>
#include <string>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::os {

// Returns once `content` is on the disk. Fails unless the file exists and has `size` bytes, because
// something else must then have removed or replaced it. Blocks on the disk.
Result<void> append_to_file(const std::string& path, std::size_t size, BytesView content);

}  // namespace muster::os
