// The encodings of the shared settings, on the wire and in the file (docs/internals/settings.md).
// Each decoder returns nullopt for invalid input. Pure.
#pragma once

#include "agent/features/kv/map.h"

namespace muster::kv {

inline constexpr char message_type = '\x52';
// A tombstone takes at most 37 bytes.
inline constexpr std::size_t max_encoded_size = max_merged_size + 40 * max_tombstones;

Bytes encode_pull(const BucketHashes& hashes);
std::optional<BucketHashes> decode_pull(BytesView payload);

// Returns the records of the buckets whose hashes differ from `theirs`.
Bytes encode_response(const Map& map, const BucketHashes& theirs);
std::optional<std::vector<Record>> decode_response(BytesView payload);

// What an agent says about its map in a push/pull.
struct ShownRoot {
    Bytes member;
    std::uint64_t root = 0;
};
Bytes encode_root(const ShownRoot& shown);
std::optional<ShownRoot> decode_root(BytesView bytes);

struct Stored {
    Bytes label;  // of the cluster
    Map map;
};
Bytes encode_stored(BytesView label, const Map& map);
std::optional<Stored> decode_stored(BytesView bytes);

}  // namespace muster::kv
