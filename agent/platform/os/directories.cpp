#include "agent/platform/os/directories.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <system_error>

namespace muster::os {

std::string parent_of(const std::string& path) {
    const std::size_t slash = path.rfind('/');
    if (slash == std::string::npos)
        return {};
    return slash == 0 ? "/" : path.substr(0, slash);
}

Result<void> make_directory(const std::string& path, unsigned mode, const std::string& hint) {
    struct stat found{};
    if (path.empty() || (stat(path.c_str(), &found) == 0 && S_ISDIR(found.st_mode)))
        return {};
    if (auto result = make_directory(parent_of(path), 0755, hint); !result)
        return result;
    if (mkdir(path.c_str(), mode) == 0)
        return {};
    const std::error_code error(errno, std::generic_category());
    if (error == std::errc::file_exists && stat(path.c_str(), &found) == 0 &&
        S_ISDIR(found.st_mode)) {
        return {};
    }
    return Error{fmt::format("cannot create directory {}: {} ({})", path, error.message(), hint)};
}

}  // namespace muster::os
