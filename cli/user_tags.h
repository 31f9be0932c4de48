// Selects and formats the tags that are shown to people.
#pragma once

#include <string>
#include <vector>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/core/cluster/tags/service_tag.h"
#include "agent/features/data/tag.h"
#include "agent/platform/format/escape.h"
#include "cli/table.h"

namespace muster::cli {

// Returns KEY=VALUE for each tag, except for those that agents set for each other.
inline std::vector<std::string> user_tag_texts(BytesView member, cluster::Tags tags) {
    data::erase_announcements(member, tags);
    std::vector<std::string> texts;
    for (const auto& [key, value] : tags) {
        if (key != cluster::muster_tag_name && key != cluster::service_counter_tag_name &&
            key != cluster::priority_tag_name) {
            texts.push_back(format::printable(key) + "=" + tag_value_text(value));
        }
    }
    return texts;
}

}  // namespace muster::cli
