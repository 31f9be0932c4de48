// An Annex holds the rows that do not fit in the record, which names it by its hash
// (docs/internals/annex.md). The election stores and copies the rows, but does not interpret them.
//
// An annex is immutable, so threads may share it. It is encoded as its sorted rows, each after one
// byte with its length, and a final zero.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "swim/base/bytes.h"

namespace muster::election {

inline constexpr std::size_t max_annex_size = 256 * 1024;
inline constexpr std::size_t max_row_size = 255;

class Annex;
using AnnexPtr = std::shared_ptr<const Annex>;

class Annex {
public:
    // REQUIRES: each row has 1 to max_row_size bytes, and together they fit in max_annex_size.
    static AnnexPtr from_rows(std::vector<Bytes> rows);
    // Decodes the annex at the start of `bytes`. Returns null unless there is one with this hash.
    static AnnexPtr decode(BytesView bytes, std::uint64_t hash);

    std::uint64_t hash() const { return hash_; }
    const Bytes& bytes() const { return bytes_; }
    // The views refer to this object.
    std::vector<BytesView> rows() const;

    // Returns a patch that turns this annex into `target`. A patch is a sequence of msgpack values
    // in groups of three: the offset and the length of a part to copy, and a string to append.
    Bytes diff(const Annex& target) const;
    // Applies a patch. Returns null unless the result is an annex with this hash.
    AnnexPtr patched(BytesView patch, std::uint64_t hash) const;

private:
    explicit Annex(Bytes bytes);

    Bytes bytes_;
    std::uint64_t hash_;
};

// A record's reference to its annex. Only the hash is encoded.
struct AnnexRef {
    std::uint64_t hash = 0;
    AnnexPtr content = {};  // null if this node has no intact copy
    bool operator==(const AnnexRef& other) const {
        return hash == other.hash && (content == nullptr) == (other.content == nullptr);
    }
};

}  // namespace muster::election
