#include "agent/storage/store/marker.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "agent/platform/os/descriptor.h"
#include "swim/base/errno_text.h"

namespace muster::store {

bool may_exist(const std::string& path) {
    return ::access(path.c_str(), F_OK) == 0 || errno != ENOENT;
}

Result<void> set_marker(const std::string& path, bool present) {
    if (may_exist(path) == present)
        return {};
    const bool changed = present ? static_cast<bool>(os::Descriptor(
                                       ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)))
                                 : ::unlink(path.c_str()) == 0;
    if (changed && sync_parent(path))
        return {};
    const std::string reason = errno_text(errno);
    return Error{(present ? "cannot create " : "cannot remove ") + path + ": " + reason};
}

bool sync_parent(const std::string& path) {
    const std::string parent = path.substr(0, path.rfind('/') + 1) + ".";
    const os::Descriptor directory(::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return directory && ::fsync(directory.get()) == 0;
}

}  // namespace muster::store
