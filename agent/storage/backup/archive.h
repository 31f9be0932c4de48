// An Archive is a backup of one data directory (docs/internals/storage.md, "Backups"). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::backup {

inline constexpr BytesView archive_magic = "muster-backup ";
// Enough for two databases of the greatest size that can be copied.
inline constexpr std::size_t max_archive_size = std::size_t{1100} << 20U;

struct Archive {
    Bytes member;
    std::uint64_t created = 0;           // Unix seconds
    std::map<std::string, Bytes> files;  // by their names in the data directory
    bool operator==(const Archive&) const = default;
};

Bytes encode(const Archive& archive);
// Never returns a file that does not belong in a backup, so each name is safe to use in a path. The
// error continues a sentence that begins with the archive's path.
Result<Archive> decode_archive(BytesView bytes);

}  // namespace muster::backup
