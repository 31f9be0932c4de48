#include "agent/platform/os/append_to_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <tuple>
#include <utility>

#include "agent/platform/os/descriptor.h"
#include "agent/platform/os/replace_file.h"
#include "swim/base/errno_text.h"

namespace muster::os {

Result<void> append_to_file(const std::string& path, std::size_t size, BytesView content) {
    const Result<std::string> target = file_to_replace(path);
    if (!target)
        return target.error();
    const Descriptor file(
        ::open(target->c_str(), O_WRONLY | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    struct stat status{};
    if (!file || ::fstat(file.get(), &status) != 0)
        return Error{fmt::format("cannot open {}: {}", path, errno_text(errno))};
    if (std::cmp_not_equal(status.st_size, size))
        return Error{"cannot append to " + path + ": another program has changed it"};
    if (write_all(file.get(), content) && ::fdatasync(file.get()) == 0)
        return {};
    const std::string reason = errno_text(errno);
    std::ignore = ::ftruncate(file.get(), status.st_size);  // a failed write must not return later
    return Error{fmt::format("cannot write {}: {}", path, reason)};
}

}  // namespace muster::os
