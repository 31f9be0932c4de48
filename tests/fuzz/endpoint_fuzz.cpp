// Parses the input as an address, in both text and wire form.
#include <cstddef>
#include <cstdint>

#include "swim/base/assert.h"
#include "swim/base/endpoint.h"

using namespace muster;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView text(reinterpret_cast<const char*>(bytes), size);
    if (const auto endpoint = Endpoint::parse(text, 7946)) {
        const auto again = Endpoint::parse(endpoint->to_string(), 1);
        MUSTER_ASSERT(again.has_value() && again->plain() == endpoint->plain());
    }
    if (const auto endpoint = Endpoint::from_bytes(text, 7946)) {
        MUSTER_ASSERT(endpoint->ip() == text);
        MUSTER_ASSERT(Endpoint::parse(endpoint->to_string(), 1)->same_host(*endpoint));
        MUSTER_ASSERT(endpoint->plain().mapped().plain() == endpoint->plain());
    }
    return 0;
}
