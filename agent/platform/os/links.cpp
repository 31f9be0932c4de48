#include "agent/platform/os/links.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "agent/platform/os/descriptor.h"
#include "swim/base/errno_text.h"
#include "swim/base/shell_words.h"

namespace muster::os {

namespace {

// Returns the last name in the chain of links that starts at `path`, or `path` if it is a loop.
Result<std::string> read_links(const std::string& path, Links links) {
    constexpr int max_links = 40;  // the kernel's limit
    std::string name = path;
    for (int count = 0; count <= max_links; ++count) {
        // The descriptor makes sure that the owner and the target belong to the same link.
        const Descriptor link(::open(name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
        std::string target(PATH_MAX, '\0');
        const ssize_t size = link ? ::readlinkat(link.get(), "", target.data(), target.size()) : -1;
        if (size < 0)
            return name;
        target.resize(static_cast<std::size_t>(size));
        if (struct stat status{}; links == Links::Trusted && ::geteuid() == 0 &&
                                  (::fstat(link.get(), &status) != 0 || status.st_uid != 0)) {
            return Error{name + " is another user's symbolic link to " + shell_word(target) +
                         ", and root does not follow it (remove it, or if you made it yourself, "
                         "run: chown -h root " +
                         shell_argument(name) + ")"};
        }
        name = std::filesystem::path(name).parent_path() / target;
    }
    return path;
}

}  // namespace

Result<std::string> resolve_links(const std::string& path, Links links) {
    // Reading a link bypasses the kernel's protections, so the kernel must reach the same file. The
    // two differ for a moment if another process has just replaced that file.
    constexpr int max_attempts = 100;
    int error = 0;
    for (int attempt = 0; attempt < max_attempts; ++attempt) {
        Result<std::string> target = read_links(path, links);
        if (!target || *target == path)
            return target;
        const Descriptor file(::open(path.c_str(), O_PATH | O_CLOEXEC));
        error = file ? 0 : errno;
        struct stat named{};
        struct stat opened{};
        const bool exists = ::lstat(target->c_str(), &named) == 0;
        if (!file && !exists)
            return path;
        if (file && exists && ::fstat(file.get(), &opened) == 0 && opened.st_dev == named.st_dev &&
            opened.st_ino == named.st_ino) {
            return target;
        }
    }
    return Error{"cannot follow the symbolic link " + path + ": " +
                 (error != 0 ? errno_text(error) : "its target cannot be reached by name") +
                 " (name another file, or remove the link)"};
}

}  // namespace muster::os
