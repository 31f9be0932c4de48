#include "agent/features/hooks/runner/channel.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <cstring>

#include "agent/features/hooks/user/messages.h"

namespace muster::hooks {

bool Channel::send(BytesView message) {
    const std::uint32_t size = htonl(static_cast<std::uint32_t>(message.size()));
    output_.append(reinterpret_cast<const char*>(&size), sizeof size).append(message);
    return flush();
}

// An error leaves the socket open, because receive() may still find messages in it.
bool Channel::flush() {
    while (has_output()) {
        const ssize_t count = ::send(socket_.get(), output_.data() + sent_, output_.size() - sent_,
                                     MSG_DONTWAIT | MSG_NOSIGNAL);
        if (count < 0 && errno == EAGAIN)
            return true;
        if (count < 0)
            break;
        sent_ += static_cast<std::size_t>(count);
    }
    const bool is_sent = !has_output();
    Bytes().swap(output_);
    sent_ = 0;
    return is_sent;
}

std::vector<Bytes> Channel::receive() {
    char buffer[64 * 1024];
    const ssize_t count = ::recv(socket_.get(), buffer, sizeof buffer, MSG_DONTWAIT);
    if (count <= 0) {
        if (count == 0 || errno != EAGAIN)
            close();
        return {};
    }
    input_.append(buffer, static_cast<std::size_t>(count));
    std::vector<Bytes> messages;
    BytesView rest = input_;
    for (std::uint32_t size = 0; rest.size() >= sizeof size;) {
        std::memcpy(&size, rest.data(), sizeof size);
        size = ntohl(size);
        if (size > max_runner_message) {
            close();
            return messages;
        }
        if (rest.size() - sizeof size < size)
            break;
        messages.emplace_back(rest.substr(sizeof size, size));
        rest.remove_prefix(sizeof size + size);
    }
    if (!messages.empty())
        input_ = Bytes(rest);
    return messages;
}

}  // namespace muster::hooks
