#include "swim/wire/message.h"

#include <algorithm>

namespace muster::swim {

const char* to_string(MessageType type) {
    switch (type) {
        case MessageType::Ping:
            return "ping";
        case MessageType::IndirectPing:
            return "indirect-ping";
        case MessageType::Ack:
            return "ack";
        case MessageType::Suspect:
            return "suspect";
        case MessageType::Alive:
            return "alive";
        case MessageType::Dead:
            return "dead";
        case MessageType::PushPull:
            return "push-pull";
        case MessageType::Compound:
            return "compound";
        case MessageType::User:
            return "user";
        case MessageType::Compress:
            return "compress";
        case MessageType::Encrypt:
            return "encrypt";
        case MessageType::Nack:
            return "nack";
        case MessageType::Crc:
            return "crc";
        case MessageType::Error:
            return "error";
        case MessageType::Unsealed:
            return "unsealed";
        case MessageType::Label:
            return "label";
    }
    return "unknown";
}

MessageType type_of(const StreamMessage& message) {
    constexpr std::array types{MessageType::Ping, MessageType::Ack,   MessageType::PushPull,
                               MessageType::User, MessageType::Error, MessageType::Unsealed};
    static_assert(types.size() == std::variant_size_v<StreamMessage>);
    return types[message.index()];
}

Versions Versions::from_bytes(BytesView vsn) {
    std::array<std::uint8_t, 6> six{};
    std::transform(vsn.begin(),
                   vsn.begin() + static_cast<std::ptrdiff_t>(std::min<std::size_t>(vsn.size(), 6)),
                   six.begin(), octet);
    return {six[0], six[1], six[2], six[3], six[4], six[5]};
}

std::array<char, 6> Versions::to_bytes() const {
    return {static_cast<char>(protocol_min),     static_cast<char>(protocol_max),
            static_cast<char>(protocol_current), static_cast<char>(delegate_min),
            static_cast<char>(delegate_max),     static_cast<char>(delegate_current)};
}

}  // namespace muster::swim
