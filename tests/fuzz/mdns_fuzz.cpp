// Fuzzes the mDNS parsers. Whatever they accept must survive being encoded and parsed again.
#include <cstddef>
#include <cstdint>

#include "agent/frontends/dns/mdns.h"
#include "swim/base/assert.h"

using namespace muster;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView message(reinterpret_cast<const char*>(bytes), size);
    const dns::MdnsService service("prod", message.empty() ? "n1" : message);
    const std::optional<dns::Query> query = service.read_query(message);
    const std::optional<Endpoint> peer = service.read_peer(message);
    MUSTER_ASSERT(!query || !peer);
    const Endpoint self = peer.value_or(*Endpoint::parse("10.0.0.1", 7946));
    const Bytes sent = query ? service.response(*query, self) : service.announcement(self);
    MUSTER_ASSERT(service.read_peer(sent) == self);
    // Two agents must not respond to each other's responses.
    MUSTER_ASSERT(!service.read_query(sent));
    return 0;
}
