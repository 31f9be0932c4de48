// Decodes the input as both messages of a remote call. Whatever decodes must survive a round trip,
// and no request may start a call without a ticket.
#include <cstddef>
#include <cstdint>

#include "agent/features/remote/callee.h"
#include "swim/base/assert.h"

using namespace muster;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView input(reinterpret_cast<const char*>(bytes), size);
    if (const auto request = remote::decode_request(input)) {
        const Bytes encoded = encode(*request);
        MUSTER_ASSERT(encode(*remote::decode_request(encoded)) == encoded);
        remote::Callee callee("n", Random(1));
        std::vector<remote::Incoming> started;
        (void)callee.receive({}, *request, started);
        MUSTER_ASSERT(started.empty());
    }
    if (const auto response = remote::decode_response(input)) {
        const Bytes encoded = encode(*response);
        MUSTER_ASSERT(encode(*remote::decode_response(encoded)) == encoded);
    }
    return 0;
}
