// How many messages of each kind there were, and their bytes: what an agent's traffic is made of.
// In a packet a message counts as it is encoded, without the wrappers around it; on a stream, where
// it is alone, with them. Pure; counting costs two additions.
#pragma once

#include <array>
#include <cstdint>

#include "swim/base/bytes.h"
#include "swim/wire/message.h"

namespace muster::swim {

// The kinds that stand in packets, wrappers left out.
inline constexpr std::array packet_messages{
    MessageType::Ping,    MessageType::IndirectPing, MessageType::Ack,  MessageType::Nack,
    MessageType::Suspect, MessageType::Alive,        MessageType::Dead, MessageType::User};

// Those of streams.
inline constexpr std::array stream_messages{MessageType::PushPull, MessageType::Ping,
                                            MessageType::Ack, MessageType::User,
                                            MessageType::Error};

class MessageCounts {
public:
    struct Count {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;
    };

    // REQUIRES: a whole message of one of packet_messages.
    void note(BytesView message) {
        note(static_cast<MessageType>(octet(message.front())), message.size());
    }
    void note(MessageType type, std::size_t size) {
        Count& count = counts_[static_cast<std::size_t>(type) % counts_.size()];
        ++count.messages;
        count.bytes += size;
    }
    const Count& of(MessageType type) const {
        return counts_[static_cast<std::size_t>(type) % counts_.size()];
    }

private:
    std::array<Count, 16> counts_{};  // by type: those of packets are below 12
};

}  // namespace muster::swim
