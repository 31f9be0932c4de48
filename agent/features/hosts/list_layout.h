// The layout of a sealed host list: its format, the number of envelopes in two bytes, the envelopes
// and the contents. Pure.
#pragma once

#include <cstddef>

#include "agent/features/hosts/box.h"
#include "agent/features/hosts/host_list.h"
#include "swim/wire/digest.h"

namespace muster::hosts {

inline constexpr char list_format = 1;
inline constexpr std::size_t list_header_size = 3;
// An envelope holds the list key and the digest.
inline constexpr std::size_t envelope_size = swim::max_key_size + swim::digest_size + box_overhead;

// Returns the offset at which the envelopes end, or nullopt if no admin key can have written these
// bytes. This needs no key, so it tells a foreign file from another cluster's list.
inline std::optional<std::size_t> end_of_envelopes(BytesView sealed) {
    if (sealed.size() < list_header_size || sealed.size() > max_list_size ||
        sealed[0] != list_format) {
        return std::nullopt;
    }
    const std::size_t count = octet(sealed[1]) * std::size_t{256} + octet(sealed[2]);
    const std::size_t end = list_header_size + count * envelope_size;
    return count <= max_listed && end <= sealed.size() ? std::optional(end) : std::nullopt;
}

}  // namespace muster::hosts
