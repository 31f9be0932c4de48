#include "daemon/lifecycle/sd_notify.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <cstring>

#include "swim/base/integers.h"

namespace muster {

namespace {

std::optional<std::uint64_t> parse_decimal(const char* text) {
    return text == nullptr ? std::nullopt : parse_integer<std::uint64_t>(text);
}

}  // namespace

std::optional<Duration> watchdog_timeout(const VariableLookup& variable, pid_t pid) {
    const char* const watchdog_pid = variable("WATCHDOG_PID");
    if (watchdog_pid != nullptr && parse_decimal(watchdog_pid) != static_cast<std::uint64_t>(pid))
        return std::nullopt;
    const std::optional<std::uint64_t> microseconds = parse_decimal(variable("WATCHDOG_USEC"));
    // Treat more than about a century as no watchdog. Much larger values would overflow Duration.
    constexpr std::uint64_t max_microseconds = 3'600'000'000'000'000;
    if (!microseconds || *microseconds == 0 || *microseconds > max_microseconds)
        return std::nullopt;
    return std::chrono::microseconds(*microseconds);
}

NotifySocket::NotifySocket(const char* address) {
    if (address == nullptr || (*address != '/' && *address != '@'))
        return;
    name_ = address;
    if (name_.size() >= sizeof(sockaddr_un::sun_path))
        return;
    if (name_.front() == '@')
        name_.front() = '\0';
    fd_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

NotifySocket::~NotifySocket() {
    if (fd_ >= 0)
        ::close(fd_);
}

bool NotifySocket::send(std::string_view message) const {
    if (fd_ < 0 || message.empty())
        return true;
    sockaddr_un to{};
    to.sun_family = AF_UNIX;
    std::memcpy(to.sun_path, name_.data(), name_.size());
    // An abstract name is delimited by the address length, and a path by a NUL.
    const std::size_t size =
        offsetof(sockaddr_un, sun_path) + name_.size() + (name_.front() == '\0' ? 0 : 1);
    return ::sendto(fd_, message.data(), message.size(), MSG_NOSIGNAL,
                    reinterpret_cast<const sockaddr*>(&to), static_cast<socklen_t>(size)) >= 0;
}

}  // namespace muster
