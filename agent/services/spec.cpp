#include "agent/services/spec.h"

namespace muster::services {

const char* to_string(CheckKind kind) {
    static constexpr const char* names[] = {"tcp", "http", "command", "ttl", "attached", "none"};
    return names[static_cast<std::size_t>(kind)];
}

std::vector<ServiceTag> initial_tags(const std::vector<Spec>& specs) {
    std::vector<ServiceTag> tags;
    tags.reserve(specs.size());
    for (const Spec& spec : specs)
        tags.push_back(spec.tag(/*up=*/spec.check == CheckKind::None));
    return tags;
}

}  // namespace muster::services
