// Decodes the input as each encoding of the shared settings. Records that decode are merged in both
// orders, which must give the same map, and that map must survive a round trip.
#include <cstddef>
#include <cstdint>

#include "agent/features/kv/messages.h"
#include "swim/base/assert.h"

using namespace muster;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView input(reinterpret_cast<const char*>(bytes), size);
    if (const auto request = kv::decode_pull(input))
        MUSTER_ASSERT(kv::decode_pull(kv::encode_pull(*request)) == request);
    if (const auto copy = kv::decode_copy(input))
        MUSTER_ASSERT(kv::decode_copy(encode_copy(*copy))->base == copy->base);
    if (const auto shown = kv::decode_root(input))
        MUSTER_ASSERT(kv::decode_root(encode_root(*shown))->root == shown->root);
    (void)kv::decode_stored(input);
    if (const auto records = kv::decode_response(input); records && records->size() < 1000) {
        kv::Map forwards;
        kv::Map backwards;
        std::vector<Bytes> changed;
        for (std::size_t i = 0; i < records->size(); ++i) {
            forwards.merge((*records)[i], changed);
            backwards.merge((*records)[records->size() - 1 - i], changed);
        }
        MUSTER_ASSERT(forwards.root() == backwards.root());
        const kv::Map stored = kv::decode_stored(encode_stored("", forwards))->map;
        MUSTER_ASSERT(stored.root() == forwards.root() && stored.size() == forwards.size());
    }
    return 0;
}
