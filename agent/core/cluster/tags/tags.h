// Tags are a member's key/value pairs. They are carried in memberlist's node metadata
// (docs/protocol/serf.md section 3).
#pragma once

#include <map>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::cluster {

// Keys and values are arbitrary bytes. The map is ordered, so the encoding is deterministic.
using Tags = std::map<Bytes, Bytes, std::less<>>;

inline constexpr std::size_t max_tags_size = 512;  // encoded, including the leading 0xff

// Encodes `tags` as 0xff followed by a msgpack map. Returns an error that states the excess if the
// result is larger than max_tags_size.
Result<Bytes> encode_tags(const Tags& tags);

// Decodes a peer's metadata. Metadata without the leading 0xff is the value of the tag `role`. On
// malformed input, returns the tags decoded so far.
Tags decode_tags(BytesView meta);

// Returns a tag's value. A missing tag counts as empty.
inline BytesView tag_value(const Tags& tags, BytesView key) {
    const auto found = tags.find(key);
    return found != tags.end() ? BytesView(found->second) : BytesView();
}

inline Tags without_keys(Tags tags, const Tags& removed) {
    std::erase_if(tags, [&removed](const auto& tag) { return removed.contains(tag.first); });
    return tags;
}

}  // namespace muster::cluster
