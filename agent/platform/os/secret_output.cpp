#include "agent/platform/os/secret_output.h"

#include <sys/stat.h>

#include <cerrno>

#include "swim/base/errno_text.h"

namespace muster::os {

Result<void> make_output_private(int fd) {
    struct stat file{};
    if (::fstat(fd, &file) != 0 || !S_ISREG(file.st_mode) ||
        (file.st_mode & (S_IRWXG | S_IRWXO)) == 0 || ::fchmod(fd, file.st_mode & S_IRWXU) == 0) {
        return {};
    }
    const int error = errno;
    return Error{"the output has a secret, but its file cannot be made private: " +
                 errno_text(error) + " (give it the mode 0600, or move it)"};
}

}  // namespace muster::os
