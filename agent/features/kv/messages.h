// The encodings of the shared settings, on the wire and in the file (docs/internals/settings.md).
// Each decoder returns nullopt for invalid input. Pure.
#pragma once

#include <span>

#include "agent/features/kv/map.h"

namespace muster::kv {

inline constexpr char message_type = '\x52';
// A tombstone takes at most 37 bytes.
inline constexpr std::size_t max_encoded_size = max_merged_size + 40 * max_tombstones;

// Asks for direct copies for as long as the member has this incarnation.
struct Subscription {
    Bytes member;
    std::uint32_t incarnation = 0;

    bool operator==(const Subscription&) const = default;
};

struct PullRequest {
    BucketHashes hashes = {};
    std::optional<Subscription> subscription = {};

    bool operator==(const PullRequest&) const = default;
};
Bytes encode_pull(const PullRequest& request);
std::optional<PullRequest> decode_pull(BytesView payload);

// Returns the records of `map` that `older` lacks, in the order in which to merge them.
std::vector<Record> records_since(const Map& older, const Map& map);

// Returns the records of the buckets whose hashes differ from `theirs`.
Bytes encode_response(const Map& map, const BucketHashes& theirs);
std::optional<std::vector<Record>> decode_response(BytesView payload);

// The writes that a member has made since its map had the root `base`.
struct Copy {
    Bytes writer;
    std::uint64_t base = 0;
    std::vector<Record> records = {};
};
Bytes encode_copy(const Copy& copy);
std::optional<Copy> decode_copy(BytesView payload);

// What an agent says about its map in a push/pull.
struct ShownRoot {
    Bytes member;
    std::uint64_t root = 0;
    std::optional<std::uint32_t> incarnation = {};  // of its Subscription, if it makes one
};
Bytes encode_root(const ShownRoot& shown);
std::optional<ShownRoot> decode_root(BytesView bytes);

struct Stored {
    Bytes label;  // of the cluster
    Map map;
};
// Each returns one section of the file.
Bytes encode_stored(BytesView label, const Map& map);
Bytes encode_stored(BytesView label, std::span<const Record> records);
// Merges one or more sections in their order. The last one has the label.
std::optional<Stored> decode_stored(BytesView bytes);

}  // namespace muster::kv
