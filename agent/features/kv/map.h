// Map is one agent's copy of the shared settings: a last-writer-wins map, in which the greater
// stamp wins for each key (docs/internals/settings.md). Copies share their values, so they are
// cheap. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::kv {

// These limit local writes. A merge is limited only by max_merged_size.
inline constexpr std::size_t max_keys = 1024;
inline constexpr std::size_t max_value_size = std::size_t{64} * 1024;
inline constexpr std::size_t max_total_size = std::size_t{512} * 1024;  // of keys and values
inline constexpr std::size_t max_merged_size = std::size_t{4} * 1024 * 1024;
inline constexpr std::size_t max_tombstones = 4096;
inline constexpr std::size_t bucket_count = 64;

struct Stamp {
    std::uint64_t time_ms = 0;  // since 1970
    std::uint64_t id = 0;       // random

    // NOLINTNEXTLINE(modernize-use-nullptr): the defaulted operator compares with a literal 0
    auto operator<=>(const Stamp&) const = default;
};

using KeyHash = std::array<std::uint64_t, 2>;
KeyHash hash_key(BytesView key);

struct Entry {
    Bytes key;
    Bytes value;
    Bytes writer;
};

// An entry, or a tombstone.
struct Record {
    KeyHash hash = {};
    Stamp stamp = {};
    std::shared_ptr<const Entry> entry = {};  // null for a tombstone
    std::uint64_t index = 0;                  // this agent's view index at its arrival; not shared
};

using BucketHashes = std::array<std::uint64_t, bucket_count>;
inline std::size_t bucket_of(const KeyHash& hash) {
    return hash[0] % bucket_count;
}

class Map {
public:
    // Returns the record for a local write, or for a deletion if `entry` has no value. `now` has
    // the wall clock and a new ID. It does not change the map.
    Result<Record> prepare(BytesView key, const std::optional<Bytes>& value, BytesView writer,
                           Stamp now) const;
    // Returns true if the record has won. Appends its key to `changed` if the value has changed.
    bool merge(Record record, std::vector<Bytes>& changed);

    const Record* find(BytesView key) const;
    const std::map<KeyHash, Record>& records() const { return records_; }
    std::size_t key_count() const { return records_.size() - tombstones_.size(); }
    std::size_t size() const { return size_; }
    // Returns true if merge() has left out an entry for lack of room, and nothing was freed since.
    bool is_full() const { return is_full_; }
    // Returns a text such as "3 keys" if merges have taken the map beyond the limits of a write.
    std::string excess() const;

    const BucketHashes& bucket_hashes() const { return buckets_; }
    // Identifies all records. It is 0 only if there are none.
    std::uint64_t root() const;
    // Identifies only the keys and their values. It is 0 if there are none.
    std::uint64_t content_hash() const { return content_hash_; }

private:
    void account(const Record& record, bool is_added);

    std::map<KeyHash, Record> records_;
    std::set<std::pair<Stamp, KeyHash>> tombstones_;
    BucketHashes buckets_ = {};
    std::uint64_t content_hash_ = 0;
    std::size_t size_ = 0;         // of the keys and values
    std::size_t merged_size_ = 0;  // also counts the writers, and the cost of each entry
    bool is_full_ = false;
};

}  // namespace muster::kv
