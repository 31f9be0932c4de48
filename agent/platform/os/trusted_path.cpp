#include "agent/platform/os/trusted_path.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <deque>
#include <filesystem>
#include <system_error>

#include "swim/base/errno_text.h"
#include "swim/base/shell_words.h"

namespace muster::os {

namespace {

bool lets_others_write(const struct stat& file) {
    return (file.st_mode & (S_IWGRP | S_IWOTH)) != 0;  // with an ACL, the group's bits are its mask
}

// A user who has opened a file can still write it after chown or chmod, so it must be replaced.
Error untrusted(const std::string& path, const struct stat& file, const std::string& problem,
                const std::string& command) {
    const std::string name = shell_word(path);
    if (S_ISDIR(file.st_mode)) {
        return Error{path + problem + " (use another directory, or run `" + command + " " + name +
                     "` if no other user needs to change this one)"};
    }
    const std::string copy = shell_word(path + ".new");
    return Error{path + problem + " (replace it with `cp " + name + " " + copy + " && chmod go-w " +
                 copy + " && mv " + copy + " " + name + "`, and then check its content)"};
}

// Checks one file or directory. In a sticky directory, other users can only add names.
Result<void> check_writers(const std::string& path, const struct stat& file, uid_t user) {
    if (file.st_uid != 0 && file.st_uid != user)
        return untrusted(path, file, " belongs to another user", "chown root");
    if (lets_others_write(file) && !(S_ISDIR(file.st_mode) && (file.st_mode & S_ISVTX) != 0))
        return untrusted(path, file, " can be written by its group or by all users", "chmod go-w");
    return {};
}

}  // namespace

Result<void> check_trusted_path(const std::string& path, uid_t user) {
    namespace fs = std::filesystem;
    constexpr int max_followed_links = 40;  // the kernel's limit
    std::error_code error;
    const fs::path absolute = fs::absolute(path, error);
    std::deque<fs::path> rest(absolute.begin(), absolute.end());
    fs::path directory;      // the part that has passed; it contains no link
    bool is_shared = false;  // other users can add names to that directory
    for (int links = 0; !rest.empty() && !error;) {
        const fs::path name = (directory / rest.front()).lexically_normal();
        rest.pop_front();
        struct stat file{};
        const int failure = ::lstat(name.c_str(), &file) == 0 ? 0 : errno;
        if (failure != 0 && failure != ENOENT && failure != ENOTDIR)
            return Error{fmt::format("cannot check {}: {}", name.string(), errno_text(failure))};
        // Another user can create a missing name there, or link or move one of root's files to it.
        if (is_shared && !S_ISDIR(file.st_mode)) {
            return Error{"other users can add files to " + directory.string() +
                         " (use a directory that only root can change)"};
        }
        if (failure != 0)
            return {};
        if (S_ISLNK(file.st_mode)) {
            const fs::path target = fs::read_symlink(name, error);
            rest.insert_range(rest.begin(), target);
            if (++links > max_followed_links)
                error = std::make_error_code(std::errc::too_many_symbolic_link_levels);
            continue;
        }
        if (auto result = check_writers(name, file, user); !result)
            return result;
        directory = name;
        is_shared = lets_others_write(file);
    }
    if (error)
        return Error{fmt::format("cannot check {}: {}", path, error.message())};
    return {};
}

}  // namespace muster::os
