#include "agent/features/kv/map.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/features/data/key.h"
#include "swim/base/byte_order.h"
#include "swim/base/hash.h"
#include "swim/base/lists.h"
#include "swim/wire/digest.h"
#include "swim/wire/msgpack.h"

namespace muster::kv {

namespace {

constexpr std::size_t entry_cost = 64;

std::size_t size_of(const Record& record) {
    return record.entry ? record.entry->key.size() + record.entry->value.size() : 0;
}

std::size_t merged_size_of(const Record& record) {
    return record.entry ? size_of(record) + record.entry->writer.size() + entry_cost : 0;
}

template <class Numbers>
std::uint64_t hash_numbers(const Numbers& numbers) {
    Bytes bytes;
    for (const std::uint64_t number : numbers)
        swim::write_uint(number, bytes);
    return xxh3_64(bytes);
}

}  // namespace

KeyHash hash_key(BytesView key) {
    const Bytes digest = swim::sha256({key});
    KeyHash hash{};
    BytesView rest = digest;
    for (std::uint64_t& word : hash)
        word = take_big_endian(sizeof word, rest);
    return hash;
}

Result<Record> Map::prepare(BytesView key, const std::optional<Bytes>& value, BytesView writer,
                            Stamp now) const {
    if (auto result = data::check_key(key); !result)
        return result.error();
    Record record{hash_key(key), now};
    const Record* const old = find(key);
    if (old != nullptr)
        record.stamp.time_ms = std::max(now.time_ms, old->stamp.time_ms + 1);
    if (!value) {
        if (tombstones_.size() >= max_tombstones) {  // otherwise it might be dropped at once
            record.stamp.time_ms =
                std::max(record.stamp.time_ms, tombstones_.rbegin()->first.time_ms + 1);
        }
        return record;
    }
    if (value->size() > max_value_size)
        return data::over_limit("the value is", value->size(), max_value_size);
    record.entry = std::make_shared<const Entry>(Entry{Bytes(key), *value, Bytes(writer)});
    const std::size_t old_size = old != nullptr ? size_of(*old) : 0;
    if (old_size == 0 && key_count() >= max_keys) {
        return Error{fmt::format(
            "the settings would have {} more than the limit of {} keys: remove some first",
            key_count() + 1 - max_keys, max_keys)};
    }
    // A partition can leave the map too large. It can then still be edited in place.
    if (const std::size_t total = size_ - old_size + size_of(record);
        total > max_total_size && total > size_) {
        return Error{data::over_limit("the settings would be", total, max_total_size).text +
                     ": remove some first"};
    }
    return record;
}

bool Map::merge(Record record, std::vector<Bytes>& changed) {
    const auto found = records_.find(record.hash);
    const Record old = found != records_.end() ? found->second : Record();
    if (found != records_.end() && old.stamp >= record.stamp)
        return false;
    const std::size_t merged_size = merged_size_ - merged_size_of(old) + merged_size_of(record);
    if (merged_size > max_merged_size) {
        is_full_ = true;
        return false;
    }
    is_full_ = is_full_ && merged_size >= merged_size_;
    if (found != records_.end())
        account(old, /*is_added=*/false);
    account(record, /*is_added=*/true);
    if (old.entry && record.entry && old.entry->value == record.entry->value)
        record.index = old.index;
    else if (old.entry || record.entry)
        changed.push_back((record.entry ? record : old).entry->key);
    const KeyHash hash = record.hash;
    records_[hash] = std::move(record);
    if (tombstones_.size() <= max_tombstones)
        return true;
    const KeyHash oldest = tombstones_.begin()->second;
    account(records_.extract(oldest).mapped(), /*is_added=*/false);
    return oldest != hash || old.entry != nullptr;
}

// The hashes are combined with XOR, so adding and removing a record are the same step.
void Map::account(const Record& record, bool is_added) {
    buckets_.at(bucket_of(record.hash)) ^= hash_numbers(
        std::array{record.hash[0], record.hash[1], record.stamp.time_ms, record.stamp.id});
    if (record.entry)
        content_hash_ ^= hash_numbers(std::array{record.hash[1], xxh3_64(record.entry->value)});
    else if (is_added)
        tombstones_.emplace(record.stamp, record.hash);
    else
        tombstones_.erase({record.stamp, record.hash});
    size_ = is_added ? size_ + size_of(record) : size_ - size_of(record);
    merged_size_ =
        is_added ? merged_size_ + merged_size_of(record) : merged_size_ - merged_size_of(record);
}

std::string Map::excess() const {
    if (size_ > max_total_size)
        return pluralize(size_ - max_total_size, "byte", "bytes");
    return key_count() > max_keys ? pluralize(key_count() - max_keys, "key", "keys") : "";
}

const Record* Map::find(BytesView key) const {
    const auto found = records_.find(hash_key(key));
    return found != records_.end() ? &found->second : nullptr;
}

std::uint64_t Map::root() const {
    return records_.empty() ? 0 : std::max<std::uint64_t>(hash_numbers(buckets_), 1);
}

}  // namespace muster::kv
