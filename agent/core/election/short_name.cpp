#include "agent/core/election/short_name.h"

#include "agent/core/election/record.h"
#include "swim/base/hash.h"
#include "swim/base/hex.h"

namespace muster::election {

namespace {

constexpr std::size_t hash_suffix_size = 17;

}  // namespace

Bytes short_name(BytesView name) {
    if (name.size() <= max_name)
        return Bytes(name);
    // Do not split a UTF-8 character, which has at most three continuation bytes.
    std::size_t size = max_name - hash_suffix_size;
    for (int i = 0; i < 3 && (octet(name[size]) & 0xC0U) == 0x80U; ++i)
        --size;
    return Bytes(name.substr(0, size)) + "~" + hex16(xxh3_64(name));
}

BytesView shortened_prefix(BytesView name) {
    if (name.size() <= hash_suffix_size || name[name.size() - hash_suffix_size] != '~')
        return {};
    return name.substr(0, name.size() - hash_suffix_size);
}

}  // namespace muster::election
