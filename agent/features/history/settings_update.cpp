#include "agent/features/history/settings_update.h"

#include "agent/core/cluster/tags/tags.h"
#include "agent/features/data/tag.h"

namespace muster::history {

Bytes without_settings_tag(BytesView member, BytesView tags) {
    if (!data::find_tag_in_meta(member, tags, data::settings_tag_name))
        return Bytes(tags);
    cluster::Tags others = cluster::decode_tags(tags);
    others.erase(Bytes(data::settings_tag_name));
    const Result<Bytes> encoded = cluster::encode_tags(others);
    return encoded ? *encoded : Bytes(tags);
}

bool only_announces_settings(const Change& change) {
    // An update that the agent finds after a restart or a gap can also end a suspicion.
    return change.kind == Kind::MemberUpdate && change.from == change.to && change.tags_before &&
           *change.tags_before != change.tags &&
           without_settings_tag(change.subject, *change.tags_before) ==
               without_settings_tag(change.subject, change.tags);
}

}  // namespace muster::history
