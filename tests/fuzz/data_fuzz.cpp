// Decodes the input as each format of member data. Whatever decodes must survive a round trip. The
// input is also run as a script of tags and responses, which must keep the invariants of Replicas.
#include <cstddef>
#include <cstdint>

#include "agent/features/data/messages.h"
#include "agent/features/data/replicas.h"
#include "agent/features/data/values.h"
#include "swim/base/assert.h"

using namespace muster;
using namespace muster::data;

namespace {

void run_script(BytesView script) {
    Replicas replicas("a", 20);
    for (; script.size() >= 2; script.remove_prefix(2)) {
        const unsigned step = octet(script[0]);
        const SectionId id{all_parts[step % 2], Bytes(1, "abcd"[step / 2 % 4])};
        const Bytes first(octet(script[1]) % 16U, 'x');
        const Bytes second(octet(script[1]) / 16U, 'x');
        const unsigned action = step / 8 % 4;
        if (action == 0)
            replicas.observe(id.second, Tag{hash_of(first), hash_of(second)});
        else if (action == 1 && replicas.is_awaited(id))
            replicas.request(id);
        else if (action == 2)
            replicas.receive(id, std::make_shared<const Bytes>(first));
        else
            replicas.observe(id.second, std::nullopt);
        replicas.check();
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView input(reinterpret_cast<const char*>(bytes), size);
    if (const auto request = decode_request(input))
        MUSTER_ASSERT(decode_request(encode_request(*request)) == request);
    if (const auto response = decode_response(input))
        MUSTER_ASSERT(decode_response(encode_response(*response)) == response);
    if (const auto section = decode_values(input)) {
        const Bytes encoded = encode_values(section->version, section->values);
        MUSTER_ASSERT(encoded.size() > max_document_size ||
                      decode_values(encoded)->values == section->values);
    }
    if (const auto tag = find_tag_in_meta("n", input))
        MUSTER_ASSERT(decode_tag("n", encode_tag("n", *tag)) == tag);
    run_script(input);
    return 0;
}
