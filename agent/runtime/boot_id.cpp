#include "agent/runtime/boot_id.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <string>

#include "agent/platform/os/descriptor.h"

namespace muster {

namespace {

Bytes read_kernel_boot_id() {
    const os::Descriptor file(::open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC));
    std::array<char, 36> uuid{};
    const ssize_t size = file ? ::read(file.get(), uuid.data(), uuid.size()) : 0;
    return size > 0 ? Bytes(uuid.data(), static_cast<std::size_t>(size)) : Bytes();
}

// The kernel reuses the inode number of a namespace, but not its cookie.
Bytes read_network_cookie() {
#ifdef SO_NETNS_COOKIE
    const os::Descriptor probe(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    std::uint64_t cookie = 0;
    socklen_t size = sizeof cookie;
    if (probe && ::getsockopt(probe.get(), SOL_SOCKET, SO_NETNS_COOKIE, &cookie, &size) == 0)
        return std::to_string(cookie);
#endif
    return {};
}

}  // namespace

BootId read_boot_id() {
    return {read_kernel_boot_id(), read_network_cookie()};
}

bool has_rebooted(const Snapshot& snapshot, const BootId& current) {
    if (!snapshot.checks)
        return false;
    return current.kernel.empty() || snapshot.checks->boot_id != current.kernel ||
           (!snapshot.network_id.empty() && snapshot.network_id != current.network);
}

}  // namespace muster
