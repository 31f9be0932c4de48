#include "agent/features/data/tag.h"

#include <algorithm>

#include "agent/core/cluster/tags/muster_tag.h"
#include "swim/base/base64.h"
#include "swim/base/byte_order.h"
#include "swim/base/hash.h"

namespace muster::data {
namespace {

constexpr char tag_format = '1';
constexpr std::size_t checksum_size = 5;
static_assert(tag_base_size == 1 + (2 * sizeof(Hash) + checksum_size) / 3 * 4);

Hash hash_at(BytesView bytes, std::size_t offset) {
    return read_big_endian<Hash>(bytes.substr(offset, sizeof(Hash)));
}

}  // namespace

Hash hash_of(BytesView section) {
    return section.empty() ? 0 : std::max<Hash>(xxh3_64(section), 1);
}

Bytes encode_tag(BytesView member, const Tag& tag) {
    Bytes packed;
    append_big_endian(tag.services, sizeof(Hash), packed);
    append_big_endian(tag.values, sizeof(Hash), packed);
    append_big_endian(xxh3_64(packed + Bytes(member)), checksum_size, packed);
    Bytes value(1, tag_format);
    base64::encode(packed, value);
    return value + tag.health;
}

std::optional<Tag> decode_tag(BytesView member, BytesView value) {
    Bytes packed;
    if (value.size() < tag_base_size || !base64::decode(value.substr(1, tag_base_size - 1), packed))
        return std::nullopt;
    Tag tag{hash_at(packed, 0), hash_at(packed, sizeof(Hash)), Bytes(value.substr(tag_base_size))};
    if (encode_tag(member, tag) != value)
        return std::nullopt;
    return tag;
}

std::optional<Tag> find_tag(BytesView member, const cluster::Tags& tags, BytesView name) {
    const auto found = tags.find(name);
    if (found == tags.end() || !cluster::has_muster_tag(tags))
        return std::nullopt;
    return decode_tag(member, found->second);
}

std::optional<Tag> find_tag_in_meta(BytesView member, BytesView meta, BytesView name) {
    if (!meta.contains(name))
        return std::nullopt;
    return find_tag(member, cluster::decode_tags(meta), name);
}

void erase_announcements(BytesView member, cluster::Tags& tags) {
    for (const BytesView name : {tag_name, settings_tag_name})
        if (find_tag(member, tags, name))
            tags.erase(Bytes(name));
}

}  // namespace muster::data
