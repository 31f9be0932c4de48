// MessageCounts counts messages and their bytes by message type. A message in a packet counts with
// its encoded size, excluding wrappers. A stream carries a single message, so its size includes the
// wrappers.
#pragma once

#include <array>
#include <cstdint>

#include "swim/base/bytes.h"
#include "swim/wire/message.h"

namespace muster::swim {

// The message types that occur in packets, excluding wrappers.
inline constexpr std::array packet_messages{
    MessageType::Ping,    MessageType::IndirectPing, MessageType::Ack,  MessageType::Nack,
    MessageType::Suspect, MessageType::Alive,        MessageType::Dead, MessageType::User};

// The message types that occur in streams.
inline constexpr std::array stream_messages{MessageType::PushPull, MessageType::Ping,
                                            MessageType::Ack, MessageType::User,
                                            MessageType::Error};

class MessageCounts {
public:
    struct Count {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;
    };

    // REQUIRES: `message` is a complete message whose type is in packet_messages.
    void record(BytesView message) {
        record(static_cast<MessageType>(octet(message.front())), message.size());
    }
    void record(MessageType type, std::size_t size) {
        Count& count = counts_[static_cast<std::size_t>(type) % counts_.size()];
        ++count.messages;
        count.bytes += size;
    }
    const Count& of(MessageType type) const {
        return counts_[static_cast<std::size_t>(type) % counts_.size()];
    }

private:
    std::array<Count, 16> counts_{};  // by type modulo 16, which is unique per transport
};

}  // namespace muster::swim
