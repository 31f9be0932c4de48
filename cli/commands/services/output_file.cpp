#include "cli/commands/services/output_file.h"

#include <sys/stat.h>

#include <fstream>

#include "agent/os/replace_file.h"

namespace muster::cli {

bool file_has_content(const std::string& path, const std::string& content) {
    std::ifstream file(path, std::ios::binary);
    if (!file)
        return false;
    std::string start(content.size() + 1, '\0');  // the extra byte detects a longer file
    file.read(start.data(), static_cast<std::streamsize>(start.size()));
    start.resize(static_cast<std::size_t>(file.gcount()));
    return start == content;
}

Result<void> check_output_file(const std::string& path) {
    struct stat status{};
    if (::stat(path.c_str(), &status) == 0 && !S_ISREG(status.st_mode))
        return Error{"cannot replace " + path + ": it is not a regular file"};
    return os::can_replace(path);
}

Result<bool> update_output_file(const std::string& path, const std::string& content) {
    struct stat status{};
    const bool exists = ::stat(path.c_str(), &status) == 0;
    if (exists && S_ISREG(status.st_mode) && file_has_content(path, content))
        return false;
    if (auto result = check_output_file(path); !result)
        return result.error();
    if (auto result = os::replace_file(path, content, exists ? status.st_mode & 0777U : 0644U);
        !result) {
        return result.error();
    }
    return true;
}

}  // namespace muster::cli
