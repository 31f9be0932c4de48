#include "agent/features/services/tag_edits.h"

#include "swim/base/lookup.h"

namespace muster::services {

void TagEdits::edit(std::span<const Bytes> declared, std::span<const Bytes> add,
                    std::span<const Bytes> remove) {
    for (const Bytes& tag : remove) {
        std::erase(added, tag);
        if (is_in(tag, declared) && !is_in(tag, removed))
            removed.push_back(tag);
    }
    for (const Bytes& tag : add) {
        std::erase(removed, tag);
        if (!is_in(tag, declared) && !is_in(tag, added))
            added.push_back(tag);
    }
}

std::vector<Bytes> TagEdits::applied_to(std::vector<Bytes> declared) const {
    std::erase_if(declared, [this](const Bytes& tag) { return is_in(tag, removed); });
    for (const Bytes& tag : added)
        if (!is_in(tag, declared))
            declared.push_back(tag);
    return declared;
}

}  // namespace muster::services
