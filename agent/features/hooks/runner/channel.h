// Channel carries messages between an agent and its runner, over a stream socket. Each message
// follows its size, which has four bytes. No method blocks.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "agent/platform/os/descriptor.h"
#include "swim/base/bytes.h"

namespace muster::hooks {

class Channel {
public:
    Channel() = default;
    explicit Channel(os::Descriptor socket) : socket_(std::move(socket)) {}

    // Returns -1 once the channel is closed.
    int descriptor() const { return socket_.get(); }
    bool is_open() const { return static_cast<bool>(socket_); }
    void close() { *this = Channel(); }

    // Queues the message and sends what the socket takes. Returns false if the peer is gone.
    bool send(BytesView message);
    // Call flush() when the descriptor is writable, as long as this returns true.
    bool has_output() const { return sent_ < output_.size(); }
    bool flush();
    // Reads once, and returns the messages that are now complete. Closes the channel if the peer is
    // gone, or announces more than max_runner_message bytes.
    std::vector<Bytes> receive();

private:
    os::Descriptor socket_;
    Bytes input_;
    Bytes output_;
    std::size_t sent_ = 0;  // of output_
};

}  // namespace muster::hooks
