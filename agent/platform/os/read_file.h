// Reads a file of bounded size.
#pragma once

#include <fcntl.h>

#include <algorithm>
#include <string>

#include "agent/platform/os/descriptor.h"
#include "swim/base/bytes.h"
#include "swim/base/errno_text.h"
#include "swim/base/result.h"

namespace muster::os {

// Returns the first `limit` bytes of the file. `flags` are added to those of open(). Blocks on the
// disk.
inline Result<Bytes> read_file(const std::string& path, std::size_t limit, int flags = 0) {
    constexpr std::size_t step = std::size_t{64} * 1024;
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | flags));
    Bytes content;
    for (std::size_t size = 0; file;) {
        content.resize(std::min(limit, size + step));
        const ssize_t count = ::read(file.get(), content.data() + size, content.size() - size);
        if (count == 0) {
            content.resize(size);
            return content;
        }
        if (count > 0)
            size += static_cast<std::size_t>(count);
        else if (errno != EINTR)
            break;
    }
    const std::string reason = errno_text(errno);
    return Error{"cannot read " + path + ": " + reason};
}

}  // namespace muster::os
