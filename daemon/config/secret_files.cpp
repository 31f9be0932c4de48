#include "daemon/config/secret_files.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "agent/platform/format/escape.h"
#include "agent/platform/os/links.h"

namespace muster {

namespace {

namespace fs = std::filesystem;

// Root's own group does not count. With an ACL, as on systemd's credentials, its bits are the mask.
bool lets_group(const struct stat& file, mode_t permission) {
    return (file.st_mode & permission) != 0 && file.st_gid != 0;
}

// A container reads a mounted secret through its group, and cannot change the mode. The unit also
// mounts /etc read-only, but a file there can usually be written by its owner.
bool is_mounted_secret(const fs::path& path, const struct stat& file) {
    struct statvfs mount{};
    return (file.st_mode & S_IWUSR) == 0 && ::statvfs(path.c_str(), &mount) == 0 &&
           (mount.f_flag & ST_RDONLY) != 0;
}

bool is_in_private_directory(fs::path path) {
    while (path.has_relative_path()) {
        path = path.parent_path();
        if (struct stat directory{}; ::stat(path.c_str(), &directory) == 0 &&
                                     (directory.st_mode & (S_IXGRP | S_IXOTH)) == 0) {
            return true;
        }
    }
    return false;
}

bool is_exposed(const std::string& name) {
    std::error_code error;
    const fs::path path = fs::canonical(name, error);
    struct stat file{};
    if (error || ::stat(path.c_str(), &file) != 0 || !S_ISREG(file.st_mode))
        return false;
    const bool is_readable = (file.st_mode & S_IROTH) != 0 ||
                             (lets_group(file, S_IRGRP) && !is_mounted_secret(path, file));
    return is_readable && !is_in_private_directory(path);
}

}  // namespace

std::vector<std::string> exposed_file_warnings(const std::vector<std::string>& secret_files,
                                               const std::vector<std::string>& root_files) {
    std::vector<std::string> warnings;
    for (const std::string& path : secret_files) {
        if (!is_exposed(path))
            continue;
        const char* const advice =
            std::ranges::contains(root_files, path)
                ? "it has a hook with `user`, so it must stay root's: move the secret to another "
                  "file, which the hook's command reads itself"
                : "make the agent's user its owner, and give it the mode 0400";
        warnings.push_back(
            format::printable(fmt::format("{} has a secret, and other users can read it ({})", path,
                                          os::advice_for_root(path, advice))));
    }
    return warnings;
}

}  // namespace muster
