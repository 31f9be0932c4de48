// The tag `muster.data` announces a member's document (docs/internals/data.md, "Wire format").
//
// A user of Serf can set a tag of this name. It therefore counts only on a musterd, and
// only if its checksum, which covers the member's name, is right. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/cluster/tags/tags.h"

namespace muster::data {

inline constexpr BytesView tag_name = "muster.data";
// Announces a write to the shared settings. It has the same form, with their root in `values`.
inline constexpr BytesView settings_tag_name = "muster.kv";
// The size of the tag's value without the health text.
inline constexpr std::size_t tag_base_size = 29;

// Identifies the content of a section. It is 0 only for an empty section.
using Hash = std::uint64_t;
Hash hash_of(BytesView section);

struct Tag {
    Hash services = 0;
    Hash values = 0;
    Bytes health = {};  // printable text

    bool operator==(const Tag&) const = default;
};

// Returns the tag's value.
Bytes encode_tag(BytesView member, const Tag& tag);
// Returns nullopt if `value` is not a result of encode_tag() for this member.
std::optional<Tag> decode_tag(BytesView member, BytesView value);
// Returns nullopt if a member with these tags announces no document.
std::optional<Tag> find_tag(BytesView member, const cluster::Tags& tags, BytesView name = tag_name);
// Like find_tag(), for encoded tags. It does not decode them if they lack the tag's name.
std::optional<Tag> find_tag_in_meta(BytesView member, BytesView meta, BytesView name = tag_name);
// Removes both tags, unless they are a user's.
void erase_announcements(BytesView member, cluster::Tags& tags);

}  // namespace muster::data
