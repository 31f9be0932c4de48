#include "agent/store/keyring_file.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>

#include "agent/os/descriptor.h"
#include "agent/os/replace_file.h"
#include "swim/base/errno_text.h"

namespace muster {

namespace {

constexpr mode_t for_owner = 0600;
constexpr mode_t for_others = 0077;

std::string octal(mode_t mode) {
    std::array<char, 8> text{};
    std::snprintf(text.data(), text.size(), "%04o", static_cast<unsigned>(mode & 07777U));
    return text.data();
}

std::string user_name(uid_t id) {
    std::array<char, 4096> room{};
    passwd entry{};
    passwd* found = nullptr;
    return ::getpwuid_r(id, &entry, room.data(), room.size(), &found) == 0 && found != nullptr
               ? entry.pw_name
               : std::to_string(id);
}

// Describes a failure to open the file. For EACCES, names musterd's user and the file's owner.
std::string opening_error(int error, const std::string& path) {
    if (error != EACCES)
        return errno_text(error) + " (see --keyring)";
    const std::string ours = user_name(::geteuid());
    struct stat is {};
    if (::stat(path.c_str(), &is) != 0 || is.st_uid == ::geteuid())
        return errno_text(error) + " for " + ours + ", as whom musterd runs (see --keyring)";
    return errno_text(error) + ": it belongs to " + user_name(is.st_uid) +
           ", and musterd runs as " + ours + " (to do: chown " + ours + " " + path + ")";
}

Result<swim::Keyring> load(const std::string& path, mode_t forbidden) {
    const auto refuse = [&](const std::string& why) {
        return Error{"cannot use the keyring " + path + ": " + why};
    };
    // O_NONBLOCK avoids blocking if the path is a FIFO.
    const process::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!file)
        return refuse(opening_error(errno, path));
    struct stat is {};
    if (::fstat(file.get(), &is) != 0)
        return refuse(errno_text(errno));
    if (!S_ISREG(is.st_mode))
        return refuse("it is not a file");
    if ((is.st_mode & forbidden) != 0) {
        return refuse("its mode " + octal(is.st_mode) +
                      " lets others at the keys (to do: chmod 600 " + path + ")");
    }
    // The extra byte detects an oversized file. The buffer never reallocates, so wipe() erases the
    // only copy.
    Bytes text(swim::max_keyring_text + 1, '\0');
    std::size_t size = 0;
    while (size < text.size()) {
        const ssize_t got = ::read(file.get(), text.data() + size, text.size() - size);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return refuse(errno_text(errno));
        if (got == 0)
            break;
        size += static_cast<std::size_t>(got);
    }
    Result<swim::Keyring> ring = swim::read_keyring(BytesView(text).substr(0, size));
    swim::wipe(text);
    if (!ring)
        return Error{path + ": " + ring.error().text};
    return ring;
}

}  // namespace

Result<swim::Keyring> load_keyring(const std::string& path) {
    return load(path, for_others);
}

Result<swim::Keyring> load_credential(const std::string& path) {
    return load(path, 0);
}

std::optional<Error> save_keyring(const std::string& path, const swim::Keyring& ring) {
    Bytes text = swim::write_keyring(ring);
    std::optional<Error> error = process::replace_file(path, text, for_owner);
    swim::wipe(text);
    return error;
}

}  // namespace muster
