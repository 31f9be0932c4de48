#include "agent/platform/os/replace_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <utility>

#include "agent/platform/os/descriptor.h"
#include "swim/base/errno_text.h"

namespace muster::os {

namespace {

std::string directory_of(const std::string& path) {
    const std::size_t slash = path.rfind('/');
    if (slash == std::string::npos)
        return ".";
    return slash == 0 ? "/" : path.substr(0, slash);
}

Result<void> write_new(const std::string& path, BytesView content, mode_t mode) {
    ::unlink(path.c_str());  // may be left over from a crash
    const Descriptor file(
        ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode));
    if (!file)
        return Error{fmt::format("cannot create {}: {}", path, errno_text(errno))};
    if (!write_all(file.get(), content) || ::fsync(file.get()) != 0)
        return Error{fmt::format("cannot write {}: {}", path, errno_text(errno))};
    return {};
}

}  // namespace

Result<std::string> file_to_replace(const std::string& path, Links links) {
    Result<std::string> target = resolve_links(path, links);
    // A link such as /dev/stdout can lead to a pipe, which has no name to resolve.
    if (struct stat status{};
        ::stat((target ? *target : path).c_str(), &status) == 0 && !S_ISREG(status.st_mode)) {
        return Error{"cannot replace " + path + ": it is not a regular file (name another file)"};
    }
    return target;
}

Result<void> replace_file(const std::string& path, BytesView content, mode_t mode) {
    Result<StagedFile> staged = StagedFile::write(path, content, mode);
    return staged ? staged->commit() : staged.error();
}

StagedFile::StagedFile(std::string target)
    : target_(std::move(target)), temp_path_(target_ + ".new") {}

StagedFile::StagedFile(StagedFile&& other) noexcept
    : target_(std::move(other.target_)), temp_path_(std::exchange(other.temp_path_, {})) {}

StagedFile::~StagedFile() {
    if (!temp_path_.empty())
        ::unlink(temp_path_.c_str());
}

Result<StagedFile> StagedFile::write(const std::string& path, BytesView content, mode_t mode,
                                     Links links) {
    const Result<std::string> target = file_to_replace(path, links);
    if (!target)
        return target.error();
    StagedFile file(*target);
    if (const Result<void> written = write_new(file.temp_path_, content, mode); !written)
        return written.error();
    return file;
}

Result<void> StagedFile::commit() {
    if (std::rename(temp_path_.c_str(), target_.c_str()) != 0)
        return Error{fmt::format("cannot replace {}: {}", target_, errno_text(errno))};
    temp_path_.clear();
    return sync_replacement(target_);
}

Result<void> sync_replacement(const std::string& target) {
    const Descriptor directory(
        ::open(directory_of(target).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!directory || ::fsync(directory.get()) != 0) {
        return Error{target +
                     " was replaced, but the change may not survive a crash: " + errno_text(errno)};
    }
    return {};
}

Result<void> can_replace(const std::string& path) {
    const Result<std::string> target = file_to_replace(path);
    if (!target)
        return target.error();
    const std::string folder = directory_of(*target);
    if (::access(folder.c_str(), W_OK | X_OK) != 0)
        return Error{fmt::format("cannot write to {}: {}", folder, errno_text(errno))};
    return {};
}

}  // namespace muster::os
