// LZW compression compatible with Go's compress/lzw: least significant bit first, 8-bit literals
// and codes of 9 to 12 bits (docs/protocol/memberlist.md section 6). It differs from the TIFF and
// compress(1) variants, and no C or C++ library implements it.
//
// Both functions keep their tables on the stack (at most 48 KiB) and hold no state between calls,
// so they are thread-safe. Decompression takes a size limit because a kilobyte of malicious input
// can expand to a megabyte.
#pragma once

#include <cstddef>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::swim {

// Returns an upper bound on what lzw_compress() appends for `size` input bytes. Each byte takes at
// most 12 bits, and the rest covers the clear and end codes.
constexpr std::size_t lzw_bound(std::size_t size) {
    return 2 * size + 8;
}

// Appends the compressed form of `plain`, byte-identical to the output of Go's encoder. `plain` may
// point into `out` if `out` has spare capacity for lzw_bound() more bytes.
void lzw_compress(BytesView plain, Bytes& out);

// Appends the decompressed data to `out` and returns its size. Fails and leaves `out` unchanged if
// the input is malformed or expands to more than `limit` bytes. Bytes after the end code are
// ignored.
// REQUIRES: limit < 4 GiB
Result<std::size_t> lzw_decompress(BytesView compressed, std::size_t limit, Bytes& out);

}  // namespace muster::swim
