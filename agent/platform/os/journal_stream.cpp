#include "agent/platform/os/journal_stream.h"

#include <sys/stat.h>

#include <string>

namespace muster::os {

bool is_journal_stream(int fd, const char* journal_stream) {
    struct stat status{};
    if (journal_stream == nullptr || ::fstat(fd, &status) != 0)
        return false;
    return std::to_string(status.st_dev) + ":" + std::to_string(status.st_ino) == journal_stream;
}

}  // namespace muster::os
