// Decodes the input as an identity, a host list, its contents and each message of the exchange.
// Whatever decodes must survive a round trip. The input also edits a valid list, which must then
// fail to open.
#include <cstddef>
#include <cstdint>

#include "agent/features/hosts/box.h"
#include "agent/features/hosts/host_list.h"
#include "agent/features/hosts/identity.h"
#include "agent/features/hosts/messages.h"
#include "swim/base/assert.h"
#include "swim/base/base64.h"
#include "swim/wire/digest.h"

using namespace muster;

namespace {

void fuzz_identity(BytesView body) {
    (void)hosts::read_identity(body);
    std::string line = "muster-identity-1:";
    base64::encode(Bytes(body) + swim::sha256({body}).substr(0, 4), line);
    if (const Result<hosts::Identity> identity = hosts::read_identity(line))
        MUSTER_ASSERT(hosts::read_identity(write_identity(*identity))->name == identity->name);
}

void fuzz_host_list(BytesView input, const swim::Key& key) {
    const swim::Key host_key = hosts::derive_host_key(key, "n", 1);
    (void)hosts::open_list(input, host_key);
    if (const std::optional<hosts::Contents> contents = hosts::decode_contents(input)) {
        const Bytes encoded = encode_contents(*contents);
        MUSTER_ASSERT(encode_contents(*hosts::decode_contents(encoded)) == encoded);
    }
    const Bytes valid =
        *hosts::seal_list({.key = key, .list_key = key, .counters = {{"m", 1}, {"n", 1}}}, key);
    Bytes edited = valid;
    for (; input.size() >= 2; input.remove_prefix(2))
        edited[octet(input[0]) * edited.size() / 256] = input[1];
    MUSTER_ASSERT(hosts::open_list(edited, host_key).has_value() == (edited == valid));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView input(reinterpret_cast<const char*>(bytes), size);
    const swim::Key key = *swim::Key::from_bytes(Bytes(swim::max_key_size, 'k'));
    fuzz_identity(input);
    fuzz_host_list(input, key);
    if (const auto request = hosts::decode_request(input))
        MUSTER_ASSERT(hosts::decode_request(encode_request(*request)) == request);
    if (const auto response = hosts::decode_response(input))
        MUSTER_ASSERT(hosts::decode_response(encode_response(*response)) == response);
    MUSTER_ASSERT(!hosts::open_status(input, key, "challenge"));
    if (const auto status = hosts::open_status(hosts::Box(key, "status").seal({}, input), key, {}))
        MUSTER_ASSERT(hosts::open_status(seal_status(*status, key, "c"), key, "c") == status);
    return 0;
}
