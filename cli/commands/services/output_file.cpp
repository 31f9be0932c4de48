#include "cli/commands/services/output_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <random>
#include <sstream>

#include "agent/platform/os/descriptor.h"
#include "agent/platform/os/replace_file.h"
#include "swim/base/errno_text.h"

namespace muster::cli {

namespace {

bool may_overwrite(const std::string& path) {
    return ::access(path.c_str(), W_OK) == 0;
}

// These copy as much as they can, and return false if anything is missing.
bool copy_extended_attributes(const std::string& from, int to) {
    (void)::fremovexattr(to, "system.posix_acl_access");  // inherited from the directory
    std::string buffer(XATTR_SIZE_MAX, '\0');
    const ssize_t list_size = ::listxattr(from.c_str(), buffer.data(), buffer.size());
    if (list_size < 0)
        return errno == ENOTSUP;
    std::istringstream names(buffer.substr(0, static_cast<std::size_t>(list_size)));
    bool is_complete = true;
    for (std::string name; std::getline(names, name, '\0');) {
        if (name == "security.ima" || name == "security.evm")
            continue;  // the kernel's checksums of the old file
        const ssize_t size = ::getxattr(from.c_str(), name.c_str(), buffer.data(), buffer.size());
        if (size < 0 ||
            ::fsetxattr(to, name.c_str(), buffer.data(), static_cast<std::size_t>(size), 0) != 0) {
            is_complete = false;
        }
    }
    return is_complete;
}

bool copy_file_metadata(const std::string& from, const struct stat& status, int to) {
    struct stat created{};
    if (::fstat(to, &created) != 0)
        return false;
    // A sandbox may forbid chown(), so it is called only if necessary. The owner comes last,
    // because the other steps require owning the file.
    const bool has_group =
        created.st_gid == status.st_gid || ::fchown(to, static_cast<uid_t>(-1), status.st_gid) == 0;
    const bool has_attributes = copy_extended_attributes(from, to);
    const bool has_mode = ::fchmod(to, status.st_mode & 0777U) == 0;
    const bool has_owner =
        created.st_uid == status.st_uid || ::fchown(to, status.st_uid, static_cast<gid_t>(-1)) == 0;
    return has_group && has_attributes && has_mode && has_owner;
}

// The file is never empty in between, and a full disk is noticed before it changes.
Result<void> overwrite_in_place(const std::string& path, const std::string& content) {
    const os::Descriptor file(::open(path.c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC));
    const auto size = static_cast<off_t>(content.size());
    const bool has_room =
        file && (size == 0 || ::fallocate(file.get(), FALLOC_FL_KEEP_SIZE, 0, size) == 0 ||
                 errno == EOPNOTSUPP);
    if (!has_room || !os::write_all(file.get(), content) || ::ftruncate(file.get(), size) != 0 ||
        ::fsync(file.get()) != 0) {
        return Error{fmt::format("cannot write {}: {}", path, errno_text(errno))};
    }
    return {};
}

// Writes `temporary` and renames it. Returns false if the target must be overwritten instead. `old`
// is null if it does not exist.
Result<bool> replace_through(const std::string& temporary, const std::string& target,
                             const struct stat* old, const std::string& content,
                             const WriteOptions& options) {
    const os::Descriptor file(::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                                     old != nullptr ? 0600 : 0644));
    if (!file || !os::write_all(file.get(), content))
        return Error{fmt::format("cannot write {}: {}", target, errno_text(errno))};
    const bool keeps_metadata = old == nullptr || copy_file_metadata(target, *old, file.get());
    if (::fsync(file.get()) != 0 || std::rename(temporary.c_str(), target.c_str()) != 0) {
        if (errno == EBUSY)
            return false;  // a mount point, such as a container's /etc/hosts
        return Error{fmt::format("cannot replace {}: {}", target, errno_text(errno))};
    }
    if (!keeps_metadata && options.warn) {
        options.warn(target +
                     " could not keep its owner, group or attributes: restore them, and run as "
                     "root or use --in-place");
    }
    if (old != nullptr && old->st_nlink > 1 && options.warn) {
        options.warn("the other hard links to " + target +
                     " keep the old content (--in-place preserves hard links)");
    }
    return true;
}

Result<void> write_output_file(const std::filesystem::path& target, const std::string& content,
                               const WriteOptions& options) {
    struct stat old{};
    const bool exists = ::stat(target.c_str(), &old) == 0;
    if (exists && (options.in_place || !os::can_replace(target)))
        return overwrite_in_place(target, content);
    // Programs that read a whole directory skip hidden files.
    const std::string temporary =
        target.parent_path() / (".muster-" + std::to_string(std::random_device()()));
    const Result<bool> replaced =
        replace_through(temporary, target, exists ? &old : nullptr, content, options);
    if (replaced && *replaced)
        return os::sync_replacement(target);
    ::unlink(temporary.c_str());
    return replaced ? overwrite_in_place(target, content) : replaced.error();
}

}  // namespace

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
    if (const Result<std::string> target = os::file_to_replace(path); !target)
        return target.error();
    return may_overwrite(path) ? Result<void>() : os::can_replace(path);
}

Result<bool> update_output_file(const std::string& path, const std::string& content,
                                const WriteOptions& options) {
    if (std::error_code ignored;
        std::filesystem::is_regular_file(path, ignored) && file_has_content(path, content)) {
        return false;
    }
    if (auto result = check_output_file(path); !result)
        return result.error();
    const Result<std::string> target = os::file_to_replace(path);
    if (!target)
        return target.error();
    if (auto result = write_output_file(*target, content, options); !result)
        return result.error();
    return true;
}

}  // namespace muster::cli
