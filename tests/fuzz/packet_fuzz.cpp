// Decodes the input as a datagram. Decoded messages must survive a round trip, and the reader must
// afterwards behave like a new one.
#include <cstddef>
#include <cstdint>
#include <vector>

#include "swim/base/assert.h"
#include "swim/wire/packet.h"
#include "swim/wire/repair_messages.h"
#include "swim/wire/seal.h"
#include "tests/support/rewritten.h"

using namespace muster;
using namespace muster::swim;
using muster::swim::test::rewritten;

namespace {

// A repair message has only one encoding.
void check_repair_message(const Message& message) {
    const auto* user = std::get_if<User>(&message);
    if (const auto repair = user != nullptr ? decode_repair_message(user->payload) : std::nullopt) {
        Bytes bytes;
        std::visit([&](const auto& each) { encode(each, bytes); }, *repair);
        MUSTER_ASSERT(bytes == rewritten(message));
    }
}

std::vector<Bytes> messages_of(const PacketReader& reader) {
    std::vector<Bytes> messages;
    for (const Message& message : reader.messages()) {
        check_repair_message(message);
        messages.push_back(rewritten(message));
    }
    return messages;
}

void check(BytesView packet) {
    PacketReader reader;
    reader.decode(packet);
    MUSTER_ASSERT(reader.messages().size() + reader.errors().size() <= max_packet_parts + 1);
    const std::vector<Bytes> messages = messages_of(reader);
    const std::size_t faults = reader.errors().size();
    reader.decode(packet);
    MUSTER_ASSERT(messages_of(reader) == messages && reader.errors().size() == faults);

    std::vector<BytesView> parts(messages.begin(), messages.end());
    if (parts.empty() || parts.size() > max_compound_parts)
        return;
    for (const BytesView part : parts)
        if (part.size() > 0xFFFF)
            return;
    for (const Framing framing : {Framing{}, Framing{.compress = true, .crc = true}}) {
        Bytes framed;
        frame_packet(parts, framing, framed);
        reader.decode(framed);
        MUSTER_ASSERT(messages_of(reader) == messages && reader.errors().empty());
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView datagram(reinterpret_cast<const char*>(bytes), size);
    check(datagram);
    const Opened opened = open_label(datagram, "prod");
    if (!opened.reject_reason)
        check(opened.content);
    return 0;
}
