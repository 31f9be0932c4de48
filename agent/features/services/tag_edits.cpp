#include "agent/features/services/tag_edits.h"

#include <algorithm>

namespace muster::services {

void TagEdits::edit(std::span<const Bytes> declared, std::span<const Bytes> add,
                    std::span<const Bytes> remove) {
    for (const Bytes& tag : remove) {
        std::erase(added, tag);
        if (std::ranges::contains(declared, tag) && !std::ranges::contains(removed, tag))
            removed.push_back(tag);
    }
    for (const Bytes& tag : add) {
        std::erase(removed, tag);
        if (!std::ranges::contains(declared, tag) && !std::ranges::contains(added, tag))
            added.push_back(tag);
    }
}

std::vector<Bytes> TagEdits::applied_to(std::vector<Bytes> declared) const {
    std::erase_if(declared,
                  [this](const Bytes& tag) { return std::ranges::contains(removed, tag); });
    for (const Bytes& tag : added)
        if (!std::ranges::contains(declared, tag))
            declared.push_back(tag);
    return declared;
}

}  // namespace muster::services
